/** What a placement knows, from one run of its workflow to the next (P16). */
import type {
  PlacementAction,
  PlacementCondition,
  PlacementUpdate,
  PlanView,
  RecordedPlan,
  Token,
} from './contract.js';
import type { ReplicationId, VrgWant } from './contract-activities.js';
import type { SequenceName } from './terms.js';

/** What a spec asks for. */
export interface Wish {
  generation: number;
  action: 'Deploy' | PlacementAction;
  to: string;
  dryRun: boolean;
}

/** A manifest as it was last written. */
export interface WrittenVrg extends VrgWant {
  token: Token;
}

/** Decisions as they were last written. */
export interface WrittenDecision {
  current: string | null;
  retained: string[];
  token: Token;
}

/** The plan under way, and where it is. */
export interface RunningPlan {
  record: RecordedPlan;
  sequence: SequenceName;
  /** Of the step, in its sequence. */
  index: number;
  part: 'gate' | 'write' | 'proof' | 'after' | 'end';
  /** Of the write in `writes` or `after`. */
  write: number;
  /** Milliseconds: since when this part is waited for. */
  since: number;
  /** Steps that a person has let go of (P11.3). */
  skipped: string[];
  /** Replication ids whose MaintenanceMode has our claim. */
  claimed: string[];
  /** What it would go on with if it were dropped: a plan that was past its point of no return, or a deploy (P9, I5). */
  base?: RunningPlan;
  /** Its way back: F8 and F9 are held, and home's manifest is primary again (P9). */
  isBack?: boolean;
  /** Status and settled wish of before: what a drop restores. */
  before: { shown: Shown; settled?: Wish };
  steps: PlanView['steps'];
}

/** Why adoption holds everything (P13.4). */
export interface Paused {
  answer: 'Stop' | 'AllowFailover';
  message: string;
  reason?: 'TwoPrimaries' | 'StoreUnknown' | 'ClusterUnreachable' | 'Superseded';
  /** Milliseconds. */
  since: number;
  /** Newest generation at the pause: only a later word lets a Failover through. */
  generation: number;
  /** `resolve retry` was given after it. */
  word: boolean;
}

/** A wait that is over its bound. */
export interface Stuck {
  reason: string;
  message: string;
  since: string;
  /** Milliseconds: of the last Event about it. */
  told: number;
  plan: number;
  step: string;
}

/** What the workflow owns of status. */
export interface Shown {
  phase?: string;
  progression?: string;
  preferredDecision?: PlacementUpdate['preferredDecision'];
  actionStartTime?: string;
  actionDuration?: string;
  available?: PlacementCondition;
  peerReady?: PlacementCondition;
}

/** All of it. */
export interface PlacementState {
  /** 0: not adopted yet in this epoch. */
  fence: number;
  /** Number of the last plan, and how much it has written. */
  plan: number;
  writes: number;
  clusters?: [string, string];
  vrgNamespace?: string;
  /** The cluster last proven primary. */
  home?: string;
  running?: RunningPlan;
  /** The last plan that is over. */
  last?: RecordedPlan;
  /** What was last done, or is being done: the same again is no plan. */
  settled?: Wish;
  /** The newest generation that needs no plan any more: begun, done, refused, or asking for nothing. */
  handled: number;
  /** The newest generation that was judged. */
  observed: number;
  written: Record<string, WrittenVrg>;
  decision?: WrittenDecision;
  /** Whether a cluster has had a decision since it was last Secondary proven (F3). */
  placed: Record<string, boolean>;
  /** Last known replication ids, by cluster. */
  replicationIds: Record<string, ReplicationId[]>;
  paused?: Paused;
  stuck?: Stuck;
  shown: Shown;
  past: PlanView[];
  /** Clusters that a person has given up (P12.3). */
  abandoned: string[];
  /** Ids of the last requests of people. */
  heard?: string[];
  /** When the original had last held its Lease, at the adoption. */
  leaseRenewedAt?: string;
  /** What is wrong at rest (P3.10): since when, in milliseconds, and why the peer cannot take over. */
  trouble?: { since: number; ofPeer?: string };
  /** Milliseconds: when each object was last mended. */
  mendedAt?: Record<string, number>;
  /** Milliseconds. */
  raisedAt?: number;
  /** Problems that were told of, so that each is told once. */
  refused?: { generation: number; message: string; available?: PlacementCondition };
}

/** A placement of which nothing is known. */
export const unknownPlacement = (): PlacementState => ({
  fence: 0,
  plan: 0,
  writes: 0,
  handled: 0,
  observed: 0,
  written: {},
  placed: {},
  replicationIds: {},
  past: [],
  abandoned: [],
  shown: {},
});
