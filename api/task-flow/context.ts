/**
 * The contexts that are passed to the functions of a definition. All operations are limited to the object's namespace.
 */
import type { Kind, ObjectOf, Resource, ResourceType, SpecOf, StatusOf } from './kind.js';

/**
 * Creates the client for a peer: an external system, other than the API server, that tasks call. Called once per
 * process.
 */
export type Peer<T> = (env: Readonly<Record<string, string | undefined>>) => T;

/** The read-only context, passed to `observe`, `plan`, `when`, `items` and `until`. */
export interface ReadContext<K extends Kind = Kind> {
  /** The object as it currently is on the API server. */
  readonly object: ObjectOf<K>;
  readonly name: string;
  /** The validated spec, with defaults applied. */
  readonly spec: SpecOf<K>;
  readonly status: StatusOf<K>;
  /** Whether the work in progress was started by another workflow, or by the operator that this one replaces. */
  readonly inherited: boolean;
  /**
   * Whether an `atCreation` field of `edits` was set or changed under a version of the operator that has those rules. If
   * not, an earlier version may have ignored it for months, so report the difference instead of applying it.
   */
  readonly isRequested: (path: string) => boolean;
  /** Aborts when the attempt times out or the task is interrupted. */
  readonly signal: AbortSignal;
  readonly log: Record<'debug' | 'info' | 'warn', (message: string) => void>;
  get: <T extends Resource>(type: ResourceType<T>, name: string) => Promise<T | undefined>;
  list: <T extends Resource>(type: ResourceType<T>, labels?: Record<string, string>) => Promise<T[]>;
  /** Lists the objects of a kind that this object owns, sorted by name. */
  children: <T extends Resource>(type: ResourceType<T>) => Promise<T[]>;
  /** Returns the client for a peer. */
  use: <T>(peer: Peer<T>) => T;
  /**
   * During a sweep, calls `load` once per key and namespace and shares the result. Outside a sweep, always calls
   * `load`.
   */
  shared: <T>(key: string, load: () => Promise<T>) => Promise<T>;
}

/** The read-only context inside a flow. */
export interface Step<K extends Kind = Kind, Plan = unknown> extends ReadContext<K> {
  /** The result of the flow's `plan`. */
  readonly plan: Plan;
  /** The current item inside `each`; empty elsewhere. */
  readonly item: string;
  /**
   * The notes that a task last passed to `pending` or `goTo`. They are kept until the object becomes idle or is reset.
   */
  readonly notes: unknown;
  /** Whether an attempt has ended without a result since the notes were written. */
  readonly interrupted: boolean;
}

/** An object to create. The kit adds its kind, namespace and owner. */
export type Manifest<T extends Resource> = Omit<T, 'metadata' | 'status'> & {
  metadata: Pick<Resource['metadata'], 'name' | 'labels' | 'annotations' | 'finalizers'>;
};

/** Identifies one object by name and uid, so it never matches a later object with the same name. */
export interface Ref {
  name: string;
  uid: string;
}

/** The context that allows side effects, passed to `run` and `settle`. */
export interface Attempt<K extends Kind = Kind, Plan = unknown> extends Step<K, Plan> {
  /** The same for all attempts at one side effect. Pass it to peers that accept an idempotency key. */
  readonly key: string;
  /** Increases with each failure and each rescue. */
  readonly round: number;
  /**
   * Creates an object unless it exists. While an object with that name is being deleted, the task is pending. If the
   * object has another owner, the task fails with `NotOurs`.
   *
   * @param options.outlives omits the owner reference, so the object remains when its owner is deleted
   */
  ensure: <T extends Resource>(
    type: ResourceType<T>,
    manifest: NoInfer<Manifest<T>>,
    options?: { outlives?: boolean },
  ) => Promise<T>;
  /** Applies a JSON merge patch to an object. */
  patch: (type: ResourceType, ref: Ref, patch: object) => Promise<void>;
  /** Deletes an object. Succeeds if the object no longer exists or another object now has its name. */
  remove: (type: ResourceType, ref: Ref) => Promise<void>;
  /**
   * Await this before each side effect on a peer: it throws if Temporal has abandoned this attempt. `ensure`, `patch`
   * and `remove` call it themselves.
   */
  beforeEffect: () => Promise<void>;
}

/** Returns a reference to an object that can be stored in a plan. */
export const refOf = ({ metadata: { name, uid = '' } }: Resource): Ref => ({ name, uid });

/** Whether an object is being deleted. */
export const isTerminating = ({ metadata }: Resource): boolean => metadata.deletionTimestamp !== undefined;
