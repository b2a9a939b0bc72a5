/** The contract between components for entities, which are long-lived objects that each have their own workflow. */
import type { MirrorEnvelope, MirrorPace } from './contract.js';

/** Signals that an entity's workflow receives. */
export const ENTITY_SIGNALS = {
  /** The spec changed. The argument is a {@link Desired}. */
  desired: 'desired',
  /** The object is being deleted. The argument is a {@link Retirement}, which is sealed because it starts cleanup. */
  retire: 'retire',
  /** The refresh signal: a watched object changed. It has no argument. */
  look: 'look',
} as const;

/** The identity of an entity's workflow, sent with all its updates and activities. */
export interface EntityIdentity {
  /** The first eight characters of the kube-system namespace's UID. */
  cluster: string;
  kind: string;
  namespace: string;
  name: string;
  uid: string;
  /** Numbers the workflows that have managed the object, from 1. Continue-as-new does not start a new epoch. */
  epoch: number;
  workflowId: string;
  /** The bridge's seal over the other fields. */
  seal: string;
}

/** An object's desired state. */
export interface Desired<S = unknown> {
  /** The `metadata.generation` of this spec. */
  generation: number;
  spec: S;
  /** The requester, if admission verified it. */
  requestedBy?: string;
  /** The bridge's seal over the other fields, bound to this object. */
  seal: string;
}

/** The argument of the `retire` signal, which reports that the object is being deleted. */
export interface Retirement {
  reason: string;
  requestedBy?: string;
  /** The bridge's seal over the other fields, bound to this object. */
  seal: string;
}

/** Input of an entity's workflow. */
export interface EntityInput<S = unknown, C = unknown> {
  entity: EntityIdentity;
  desired: Desired<S>;
  /** Set if the object was already being deleted when this epoch started. */
  retire?: Retirement;
  /** State carried across continue-as-new. It is absent at the start of an epoch. */
  carried?: {
    sequence: number;
    state: C;
    /** The previous run received a change or a refresh signal that it had not handled yet. */
    news?: true;
  };
}

/** The result of an entity's workflow that ends normally. After any other end, the bridge starts the next epoch. */
export type EntityEnd =
  /** The object was deleted and its finalizer removed. */
  | { kind: 'retired' }
  /** The kind allows its entities to end, and the object is no longer managed. */
  | { kind: 'ended'; reason: string; message: string };

/** The payload of an entity's envelope: its content and its identity. */
export interface EntityMessage<U = unknown> {
  entity: EntityIdentity;
  content: U;
  /** Status updates to write first, oldest first. Each is a separate write. */
  earlier?: { sequence: number; update: unknown }[];
}

/** The update that `record` writes before it returns. */
export interface RecordUpdate<U = unknown> {
  /** Labels and annotations to set, or to remove with `null`. Each kind defines which keys are allowed. */
  labels?: Record<string, string | null>;
  annotations?: Record<string, string | null>;
  /** Merged into status like a `mirror` update. */
  status?: U;
}

/** The bridge's activities for entities of all kinds. */
export interface EntityBridgeActivities {
  /** Merges progress into status. The workflow does not wait for it, and a newer update supersedes a delayed one. */
  mirror: (envelope: MirrorEnvelope<EntityMessage>) => Promise<MirrorPace | undefined>;
  /** Writes metadata and status. */
  record: (envelope: MirrorEnvelope<EntityMessage<RecordUpdate>>) => Promise<void>;
  /** Removes the finalizer after cleanup is complete. */
  release: (envelope: MirrorEnvelope<EntityMessage<null>>) => Promise<void>;
}

/** The worker's activities for entities of all kinds. */
export interface EntityActivities {
  /**
   * Verifies that the bridge sealed a desired state. It is a local activity, so only a worker can supply the result.
   */
  vouchDesired: (task: { entity: EntityIdentity; desired: Desired }) => Promise<EntityVerificationResult>;
  /** Verifies that the bridge sealed a retirement. */
  vouchRetirement: (task: {
    entity: EntityIdentity;
    retire: Retirement;
  }) => Promise<EntityVerificationResult>;
}

/** `vouched` means that the seals are valid. */
export type EntityVerificationResult = { kind: 'vouched' } | { kind: 'refused'; message: string };
