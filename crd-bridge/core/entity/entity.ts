/**
 * An entity kind is one whose objects are each managed by a workflow for their whole lifetime. The bridge defines the
 * steps (start an epoch, signal the desired state, retire, start the next epoch) and their order. The kind defines what
 * each step means for its objects.
 */
import type { Cacheable } from '../../../kube/informer.js';
import type { EntityEnd } from '../../../workflows/core/contract-entity.js';
import type { Delivery } from '../kind.js';
import type { TemporalIdentity } from '../temporal-identity.js';

/** The workflow that manages an object, as recorded on the object. */
export interface RecordedEpoch extends TemporalIdentity {
  epoch: number;
  workflowId: string;
  /** The first run of the epoch. */
  firstRunId: string;
}

/** The state of an object's workflow, as derived from the object. */
export interface EntityView {
  /** The latest recorded epoch. */
  recorded?: RecordedEpoch;
  /** Whether the entity has ended on its own. No further epoch is started. */
  over: boolean;
  deleting: boolean;
  /** Whether the object has the kind's finalizer. */
  held: boolean;
  /** The generation that the workflow has reported as observed. */
  observed?: number;
  /** Whether a user has forced the finalizer's removal although the workflow is unreachable. */
  forceRelease: boolean;
  /** Whether the workflow has nothing to do, so that no updates are expected. */
  isIdle?: boolean;
  /** Whether a user has requested the next epoch in this Temporal although the recorded epoch is in another one. */
  adopt?: boolean;
  /** Messages for the workflow, including those already delivered. */
  deliveries?: readonly Delivery[];
}

/** Whether an epoch may start. */
export type EpochDecision =
  | { kind: 'start' }
  /** Not yet. Reconcile again after a delay, or when a dependency changes. */
  | { kind: 'wait'; ms: number }
  /** Not with the object as it is. The kind has written the reason to the status. */
  | { kind: 'refused' };

/** The interface that an entity kind implements for the bridge. */
export interface EntityKind<T extends Cacheable> {
  /** The singular and plural nouns for messages. */
  readonly words: { one: string; several: string };
  readonly workflowType: string;
  /** Task queue of its workflows. */
  readonly taskQueue: string;
  /** The prefix of the workflow IDs of all its epochs in this cluster: `<system>/<cluster>/`. */
  readonly idPrefix: string;
  /** Stays on the object for its lifetime. Undefined if the kind has nothing to clean up. */
  readonly finalizer: string | undefined;
  /**
   * Whether an object deleted before its first epoch still gets one, because another controller may have acted on it.
   */
  readonly retiresUnstarted?: boolean;
  /** Whether spec changes are still signaled while the object is being deleted (default false). */
  readonly actsWhileDeleting?: boolean;
  view(object: T): EntityView;
  /** The desired state that is sent to the workflow together with the object's generation. */
  desired(object: T): { spec: unknown; requestedBy?: string };
  /** Prepares the start of an epoch. Must be safe to repeat after a crash at any point. */
  prepareStart(object: T): Promise<EpochDecision>;
  /**
   * Returns the status with the current epoch recorded. Pure. Omit it if the status has no field for the epoch, which
   * is then recorded in an annotation that `view` reads with `parseEpochAnnotation`.
   */
  withEpoch?(object: T, recorded: RecordedEpoch): object;
  /** Returns the status of an entity that has ended on its own. Pure. Undefined if the status already shows the end. */
  withEnd(object: T, end: EntityEnd): object | undefined;
  /**
   * Reports an activity that keeps failing or, with undefined, that none does. Writes only on a change. Omit it if the
   * workflow reports such errors itself.
   */
  showFailingActivity?(object: T, failure: string | undefined): Promise<void>;
  /** Reports in the status what is blocking the object, while the step is retried. Writes only on a change. */
  held(object: T, reason: string, message: string): Promise<void>;
}
