/** Types for the state of objects before and after an action, and for its store. */
import type { PlacementMove } from '../../../api/placement/move.js';
import type { PlacementScope } from '../../../api/placement/selection.js';
import type { KubeObject, ManagedFields, ObjectKey } from '../../../kube/object.js';
import type { PriorRef } from '../../../workflows/plan/contract/tasks.js';
import type { PriorOwner } from './prior-secret.js';
import type { Subresource } from '../../../api/plan/validate/manifest-parts.js';

/** One object before an action. */
export interface PriorDocument {
  key: ObjectKey;
  operation: string;
  /** Null if the object did not exist. */
  object: KubeObject | null;
  /** The object's managedFields. Absent in records of an earlier release, and if they did not fit. */
  owners?: ManagedFields[];
  /** The rendered object that the action writes. */
  intent: KubeObject;
  /** Patch only. Absent means a JSON merge patch. */
  patchType?: 'strategic';
  /** The label selector that found the object. */
  selectedBy?: string;
  /** For a drill that scales up a StatefulSet: the names of the claims that it had. */
  claims?: string[];
  /** Recorded when the action may already have run, so an undo must not restore it. */
  isLate?: true;
  /** The action has left it at zero, but has resumed its autoscaler, so an undo stops it at any count. */
  startsOnDemand?: true;
  /** The action should have started it, but it did not exist. */
  isMissing?: true;
  /** For a write to a subresource: its `status` or `spec.replicas`, as a part of an object. */
  part?: { subresource: Subresource; value: Record<string, unknown> };
}

/** One object after an action, as the server stored it. */
export interface AfterDocument {
  key: ObjectKey;
  /** Null if the action deleted the object, or records only `move`. */
  object: KubeObject | null;
  /** Set if no other write happened between recording the prior state and the action's write. */
  exact?: true;
  /** For a write to a subresource: the counterpart of {@link PriorDocument.part}. */
  part?: Record<string, unknown>;
  /** The selected object was gone before the action reached it, so there is nothing to undo. */
  untouched?: true;
  move?: RecordedMove;
  /** An object that the action has found after its capture. The store returns it among the prior documents. */
  found?: PriorDocument;
}

/** The request of an evacuation to one application (P28.6). */
export interface RecordedMove {
  state: 'sending' | 'sent' | 'refused';
  forward: PlacementMove;
  back: PlacementMove;
  /** The list that found the application. */
  scope: PlacementScope;
  /** The idempotency key that the object had before. */
  earlierKey?: string;
  promotesTest?: boolean;
}

/** The recorded state of an action's objects. */
export interface PriorState {
  documents: PriorDocument[];
  /** An object is missing here if the action did not reach it, or ended without a result. */
  after: AfterDocument[];
}

/** Why prior state is not available. */
export type PriorProblem = { ok: false; reason: string; message: string };

/**
 * Reads and writes prior state. Every method throws `SealNotYetVerified` if verification needs a key that is not in the
 * keyring.
 */
export interface PriorStore {
  /**
   * Records the state once. An existing record from a worker is authoritative and is not changed.
   *
   * @param options.isRepeated an earlier attempt may have recorded it, under a name derived from an older key
   * @param options.renews replace the record of an earlier execution of the chain, whose attempt had no effect
   */
  record(
    owner: PriorOwner,
    documents: PriorDocument[],
    options: { isRepeated: boolean; renews?: boolean },
  ): Promise<{ ok: true; prior: PriorRef } | PriorProblem>;
  /**
   * Loads the recorded state, which is undefined if nothing was recorded.
   *
   * @param options.byDigest the reference is authenticated, as in an undo, so its digest is accepted instead of a seal
   * @param options.keyId the newest key when the run started; if that key is gone, the record may not be found
   */
  find(
    owner: PriorOwner,
    ref: PriorRef | undefined,
    options: { byDigest: boolean; keyId?: string | undefined },
  ): Promise<{ ok: true; state: PriorState | undefined } | PriorProblem>;
  /**
   * Adds the state after the action. A later entry for an object replaces an earlier one. State that does not fit is
   * dropped, and the undo then compares against the intended write.
   *
   * @param options.isIntent the entries announce an effect, so the journal must have them first
   */
  addAfter(
    owner: PriorOwner,
    ref: PriorRef,
    after: AfterDocument[],
    options?: { isIntent: boolean },
  ): Promise<void>;
}
