/** What an operator's author writes about one kind. */
import type { Look } from './context.js';
import type { AnyTask, Awaitable, Flow } from './flow.js';
import type { Kind, ObjectOf, Resource, ResourceType, ShownOf, SpecOf, StatusOf } from './kind.js';
import type { GoTo, Pending } from './outcomes.js';

/** A rule that a spec breaks. */
export interface Violation {
  /** Such as `spec.topology[1].zone`. */
  path: string;
  /** The value, and what is allowed. */
  message: string;
  /** Default `Invalid`. */
  reason?: string;
}

/** Objects that are not children, but whose changes matter. */
export interface Watch<K extends Kind> {
  type: ResourceType;
  /** Asked for the objects in the namespace of the one that has changed. */
  concerns: (changed: Resource, object: ObjectOf<K>) => boolean;
}

/** Makes each object one piece of work that ends, like a Job. It keeps the spec that it began with. */
export interface RunOptions<K extends Kind> {
  succeeded: StatusOf<K>;
  /** Also the end of a run that is too old, is a restored copy, or cannot take what it needs. */
  failed: StatusOf<K>;
  /** Held until the end. */
  finalizer: string;
  /** Objects of this operator that begin nothing while the run lasts. Each has to be idle, unless `force` is set. */
  takes?: (spec: SpecOf<K>) => { type: ResourceType; name: string; force?: boolean }[];
}

export interface ResourceOptions<K extends Kind, Facts> {
  /** The first status. */
  initial: StatusOf<K> | ((spec: SpecOf<K>) => StatusOf<K>);
  /** The statuses in which `select` is asked. */
  idle: readonly [StatusOf<K>, ...StatusOf<K>[]];
  /** The statuses that only a person or a deletion leads out of. */
  terminal?: readonly StatusOf<K>[];
  /** Reads how things are: `facts` for `select`, and fields for the status. */
  observe: (c: Look<K>) => Promise<{ facts: Facts; status?: Partial<ShownOf<K>> }>;
  /** Chooses the next status; the present one if there is nothing to do. A pure function. */
  select: (now: {
    status: StatusOf<K>;
    spec: SpecOf<K>;
    facts: Facts;
  }) => StatusOf<K> | Pending | GoTo<StatusOf<K>>;
  flows: readonly Flow<K>[];
  /** Without it, a deleted object is simply gone, and its children follow. */
  deletion?: {
    finalizer: string;
    /** The status whose flow cleans up. */
    status: StatusOf<K>;
    /** Whether there is no need to, as when the owner is gone too. */
    skip?: (c: Look<K>) => Awaitable<boolean>;
  };
  run?: RunOptions<K>;
  /** Pure functions. They hold also where no webhook is served: an invalid object says so, and nothing is done for it. */
  admission?: {
    defaults?: (spec: SpecOf<K>, metadata: Resource['metadata']) => SpecOf<K>;
    validate?: (spec: SpecOf<K>, metadata: Resource['metadata']) => Violation[];
    /** Only a webhook can check this. */
    validateChange?: (spec: SpecOf<K>, old: SpecOf<K>) => Violation[];
  };
  /** Kinds of children whose changes wake the object. The operator's roles are made from this and the next three. */
  owns?: readonly ResourceType[];
  /** Kinds of children that are not watched. */
  writes?: readonly ResourceType[];
  reads?: readonly ResourceType[];
  watch?: readonly Watch<K>[];
  /** For flows that do not say (default 32). */
  maxRetry?: number;
  /** Objects that depend on one peer share a lane of 8 calls, so that a dead peer cannot occupy a worker. Default: a lane each. */
  lane?: (object: ObjectOf<K>) => string;
  /** Tasks of earlier versions, for the flows that are still under way. */
  formerTasks?: readonly AnyTask<K, never>[];
}

/** A checked definition. */
export interface Definition extends Omit<ResourceOptions<Kind, unknown>, 'formerTasks'> {
  kind: Kind;
  tasks: ReadonlyMap<string, AnyTask>;
}

/** The finalizer that objects of a definition carry, if any. */
export const finalizerOf = ({ deletion, run }: Definition): string | undefined =>
  (deletion ?? run)?.finalizer;

/** Whether a run has ended in this status. */
export const isEnd = ({ run }: Pick<Definition, 'run'>, status: string | undefined): boolean =>
  run !== undefined && (status === run.succeeded || status === run.failed);
