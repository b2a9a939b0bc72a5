/** What the functions of a definition are given. Everything here keeps to the namespace of the object. */
import type { Kind, ObjectOf, Resource, ResourceType, SpecOf, StatusOf } from './kind.js';

/** Makes the client of something that tasks talk to beside the API server. Called once in a process. */
export type Peer<T> = (env: Readonly<Record<string, string | undefined>>) => T;

/** Can read, and nothing else: for `observe`, `plan`, `when`, `items` and `until`. */
export interface Look<K extends Kind = Kind> {
  /** The object, as the API server has it now. */
  readonly object: ObjectOf<K>;
  readonly name: string;
  /** Its spec, checked and with defaults. */
  readonly spec: SpecOf<K>;
  readonly status: StatusOf<K>;
  /** Whether the work under way was begun by another workflow, or by the operator that this one replaces. */
  readonly takenUp: boolean;
  /** Aborts at the timeout, and when the task is cut. */
  readonly signal: AbortSignal;
  readonly log: Record<'debug' | 'info' | 'warn', (message: string) => void>;
  get: <T extends Resource>(type: ResourceType<T>, name: string) => Promise<T | undefined>;
  list: <T extends Resource>(type: ResourceType<T>, labels?: Record<string, string>) => Promise<T[]>;
  /** What this object owns of a kind, in order of name. */
  children: <T extends Resource>(type: ResourceType<T>) => Promise<T[]>;
  /** The client of a peer. */
  use: <T>(peer: Peer<T>) => T;
  /** Asks once for all objects of a namespace in a round of the sweep. Elsewhere it just asks. */
  shared: <T>(key: string, ask: () => Promise<T>) => Promise<T>;
}

/** A look from inside a flow. */
export interface Step<K extends Kind = Kind, Plan = unknown> extends Look<K> {
  /** What the flow's `plan` has decided. */
  readonly plan: Plan;
  /** Inside `each`: the item. Empty elsewhere. */
  readonly item: string;
  /** What a task has last passed to `pending` or `goTo` as notes. They last until the object comes to rest or is reset. */
  readonly notes: unknown;
  /** Whether an attempt has ended without an answer since the notes were written. */
  readonly interrupted: boolean;
}

/** An object to create. The kit adds its kind, namespace and owner. */
export type Manifest<T extends Resource> = Omit<T, 'metadata' | 'status'> & {
  metadata: Pick<Resource['metadata'], 'name' | 'labels' | 'annotations' | 'finalizers'>;
};

/** One object, never a later one of the same name. */
export interface Ref {
  name: string;
  uid: string;
}

/** Can have effects: for `run` and `settle`. */
export interface Attempt<K extends Kind = Kind, Plan = unknown> extends Step<K, Plan> {
  /** The same for all attempts that stand for one effect. Pass it to peers that take an idempotency key. */
  readonly key: string;
  /** Rises with each failure and rescue. */
  readonly round: number;
  /**
   * Creates an object unless it is there. While one of that name is being deleted, the task is pending.
   * One that belongs to somebody else fails the task with `NotOurs`.
   *
   * @param options.outlives the object gets no owner reference, so it stays when its owner is deleted
   */
  ensure: <T extends Resource>(
    type: ResourceType<T>,
    manifest: NoInfer<Manifest<T>>,
    options?: { outlives?: boolean },
  ) => Promise<T>;
  /** Changes an object by a JSON merge patch. */
  patch: (type: ResourceType, ref: Ref, patch: object) => Promise<void>;
  /** Deletes an object. It is no failure if it is gone, or if another one has its name by now. */
  remove: (type: ResourceType, ref: Ref) => Promise<void>;
  /** Await it before each effect on a peer: it throws if Temporal has given this attempt up. The three above do it themselves. */
  beforeEffect: () => Promise<void>;
}

/** The reference to an object, fit for a plan. */
export const refOf = ({ metadata: { name, uid = '' } }: Resource): Ref => ({ name, uid });

/** Whether an object is being deleted. */
export const isGoing = ({ metadata }: Resource): boolean => metadata.deletionTimestamp !== undefined;
