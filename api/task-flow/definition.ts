/** The definition that an operator's author writes for one kind. */
import type { ReadContext, Step } from './context.js';
import type { AnyTask, Awaitable, Flow } from './flow.js';
import type { Kind, ObjectOf, Resource, ResourceType, ShownOf, SpecOf, StatusOf } from './kind.js';
import type { GoTo, Pending } from './outcomes.js';
import type { EditRules } from './edit-rules.js';

/** A validation error in a spec, or a warning about it. */
export interface Violation {
  /** For example, `spec.topology[1].zone`. */
  path: string;
  /** States the value and what is allowed. */
  message: string;
  /** Defaults to `Invalid`. */
  reason?: string;
}

/** The context of admission checks. The object may not exist yet, so it has no status and no children. */
export type AdmissionContext<K extends Kind = Kind> = Pick<
  ReadContext<K>,
  'name' | 'spec' | 'signal' | 'get' | 'list'
>;

/** The context of `validateDelete`. */
export type DeletionContext<K extends Kind = Kind> = AdmissionContext<K> & {
  object: ObjectOf<K>;
  /**
   * What the webhook is asked to admit: the deletion of the object, of the object in the foreground, or of its namespace.
   * The last two delete its children without waiting for the deletion flow. Undefined outside the webhook.
   */
  request?: 'object' | 'foreground' | 'namespace';
};

/** Watches objects that are not children but whose changes trigger a reconcile. */
export interface Watch<K extends Kind> {
  type: ResourceType;
  /** Called for each object in the same namespace as the changed object. */
  concerns: (changed: Resource, object: ObjectOf<K>) => boolean;
}

/** An object that a run locks. */
export interface Lock<K extends Kind> {
  type: ResourceType;
  name: string;
  /** Locks the object even if it is not idle. */
  force?: boolean;
  /** Whether to take the lock from another run of this kind. That run has no further side effect, and fails. */
  supersedes?: (holder: SpecOf<K>) => boolean;
}

/** Makes each object a run: one piece of work that finishes, like a Job. A run keeps the spec that it started with. */
export interface RunOptions<K extends Kind> {
  succeeded: StatusOf<K>;
  /** Also the final status of a run that is too old, is a restored copy, or cannot lock the objects that it needs. */
  failed: StatusOf<K>;
  /** Stays on the object until the run ends. */
  finalizer: string;
  /** Objects of this operator to lock: they start no work during the run. */
  takes?: (spec: SpecOf<K>) => Lock<K>[];
  /** Describes what a run leaves unfinished when another run supersedes it. The result ends its final message. */
  onSuperseded?: (c: Omit<Step<K>, 'plan' | 'item'>) => string;
}

export interface ResourceOptions<K extends Kind, Facts> {
  /** The status of a new object. */
  initial: StatusOf<K> | ((spec: SpecOf<K>) => StatusOf<K>);
  /** The statuses in which `select` is called. */
  idle: readonly [StatusOf<K>, ...StatusOf<K>[]];
  /** The statuses that an object leaves only through manual intervention or deletion. */
  terminal?: readonly StatusOf<K>[];
  /** The terminal statuses that a new spec also ends: the object returns to its initial status, as after a reset. */
  startOver?: readonly StatusOf<K>[];
  /** Reads the current state. Returns `facts` for `select`, and fields to write to the status. */
  observe: (c: ReadContext<K>) => Promise<{ facts: Facts; status?: Partial<ShownOf<K>> }>;
  /** Returns the next status, or the current one if there is nothing to do. Must be a pure function. */
  select: (now: {
    status: StatusOf<K>;
    spec: SpecOf<K>;
    facts: Facts;
  }) => StatusOf<K> | Pending | GoTo<StatusOf<K>>;
  flows: readonly Flow<K>[];
  /** What an edit of each field does once the object runs. If given, it must cover the whole spec. */
  edits?: EditRules<K, NoInfer<Facts>>;
  /** If omitted, a deleted object is removed immediately and its children are garbage collected. */
  deletion?: {
    finalizer: string;
    /** The status whose flow cleans up. */
    status: StatusOf<K>;
    /** Whether to skip the cleanup, for example because the owner was deleted too. */
    skip?: (c: ReadContext<K>) => Awaitable<boolean>;
    /** Whether the children hold data that only the cleanup saves. They then stay if a user abandons the object. */
    childrenHoldData?: boolean;
  };
  run?: RunOptions<K>;
  /**
   * `defaults` and `validate` are pure functions. They also apply when no webhook is served: an invalid object reports
   * the errors in its status and is not reconciled.
   */
  admission?: {
    /** `old` is the previous spec of an update. Only a webhook has it. */
    defaults?: (spec: SpecOf<K>, metadata: Resource['metadata'], old?: SpecOf<K>) => SpecOf<K>;
    validate?: (spec: SpecOf<K>, metadata: Resource['metadata']) => Violation[];
    /** Only a webhook can check this. `status` is the object's current status, if it has one. */
    validateChange?: (spec: SpecOf<K>, old: SpecOf<K>, status: ObjectOf<K>['status']) => Violation[];
    /**
     * Returns warnings about a new or changed spec that is valid, which kubectl prints. Only a webhook calls it. If it
     * throws or takes longer than 2 s, the request is still allowed.
     */
    warn?: (c: AdmissionContext<K>) => Awaitable<Violation[]>;
    /**
     * Returns the reasons why the object must not be deleted now. Without a webhook, a finalizer keeps the object, and
     * its deletion flow waits. `isAbandoned` is true for the object if a rescue asks to delete it without that flow.
     */
    validateDelete?: (c: DeletionContext<K>) => Awaitable<Violation[]>;
    /** Like `warn`, for a deletion that is allowed. */
    warnDelete?: (c: AdmissionContext<K> & { object: ObjectOf<K> }) => Awaitable<Violation[]>;
    /** The kinds that these functions read, other than the operator's own. The bridge gets permission to read them. */
    reads?: readonly ResourceType[];
  };
  /**
   * Kinds of children whose changes trigger a reconcile. The operator's RBAC roles are generated from `owns`, `writes`,
   * `reads` and `watch`.
   */
  owns?: readonly ResourceType[];
  /** Kinds of children that are not watched. */
  writes?: readonly ResourceType[];
  reads?: readonly ResourceType[];
  watch?: readonly Watch<K>[];
  /** Retry limit for flows that do not set their own (default 32). */
  maxRetry?: number;
  /**
   * Names the object's concurrency group (lane). Objects that depend on the same peer should share one: a lane allows 8
   * concurrent calls, so an unresponsive peer cannot use up a worker. By default, each object has its own lane.
   */
  lane?: (object: ObjectOf<K>) => string;
  /** Tasks from earlier versions of the operator, for flows that are still in progress. */
  formerTasks?: readonly AnyTask<K, never>[];
}

/** A validated definition. */
export interface Definition extends Omit<ResourceOptions<Kind, unknown>, 'formerTasks'> {
  kind: Kind;
  tasks: ReadonlyMap<string, AnyTask>;
}

/** The status of a new object, and of one that starts over. */
export const initialStatusOf = ({ initial }: Definition, spec: unknown): string =>
  typeof initial === 'string' ? initial : initial(spec);

/** The finalizer on the objects of a definition, if any. */
export const finalizerOf = ({ deletion, run }: Definition): string | undefined =>
  (deletion ?? run)?.finalizer;

/** Whether `status` is a final status of a run. */
export const isFinalRunStatus = ({ run }: Pick<Definition, 'run'>, status: string | undefined): boolean =>
  run !== undefined && (status === run.succeeded || status === run.failed);
