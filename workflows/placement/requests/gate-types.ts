/** What the gates of a request read and answer. */
import type { PeerCopy } from '../../../api/placement/peer-copy.js';
import type { Desired } from '../../core/contract-entity.js';
import type { PlacementDesired } from '../contract.js';
import type { PlacementObservation } from '../contract/observation.js';
import type { PlacementState } from '../state.js';
import type { StuckReason } from '../terms.js';

export interface PlacementRequestContext {
  state: PlacementState;
  desired: Desired<PlacementDesired>;
  obs: PlacementObservation;
  retiring: boolean;
  /** False while a history from before P29 is replayed. */
  checksCopy: () => boolean;
  /** False while a history is replayed in which only an incomplete copy held a failover. */
  holdsKnownLoss: () => boolean;
  /** False while a history from before P29.7 is replayed. */
  keepsIdleCopy: () => boolean;
  /** False while a history from before P9.4 is replayed. */
  leavesLostSource: () => boolean;
  /** False while a history is replayed in which an adopted failover was always dropped. */
  keepsStoppedSource: () => boolean;
  /** False while a history is replayed in which a relocation to the primary began before an abandoned cleanup. */
  cleansUpFirst: () => boolean;
  /** False while a history is replayed in which a plan in place began for a stopped application. */
  refusesStoppedHome: () => boolean;
}

/** Whether a request may begin (F1, R1, P8.1). */
export type RequestGateResult =
  | { ok: true; copy?: PeerCopy | undefined }
  | {
      ok: false;
      reason: StuckReason;
      cluster: string;
      seen: string;
      provision?: true;
      /** The claims that a skip gives up. */
      claims?: string[];
      /** The user may skip this wait (P19.9). */ isSkippable?: true;
      /** The request waits for this copy, which the user may skip too (P29.2). */
      copy?: PeerCopy;
      /** The result stands only if a fresh read of the source confirms it. */
      asksSource?: true;
    };
