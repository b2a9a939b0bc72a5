/** The state that a placement carries across continue-as-new (P16). Property names are stored and must not change. */
import type { Promotion } from './contract/activities.js';
import type { WaitRecord } from '../../api/core/wait.js';
import type { ReplicationId, VolSyncClaims, VrgWant } from './contract/observation.js';
import type {
  PlacementAction,
  PlacementCondition,
  PlacementUpdate,
  PlanView,
  RecordedPlan,
  WriteToken,
} from './contract.js';
import type { PlacementSequenceName, StuckReason } from './terms.js';
import type { PeerCopy, OldCopy } from '../../api/placement/peer-copy.js';
import type { StaleRequest } from '../../api/placement/requests.js';

/** The action that a spec requests. */
export interface PlacementIntent {
  generation: number;
  action: 'Deploy' | PlacementAction;
  to: string;
  dryRun: boolean;
}

/** A manifest as it was last written. */
export interface WrittenVrg extends VrgWant {
  token: WriteToken;
}

/** Decisions as they were last written. */
export interface WrittenDecision {
  current: string | null;
  retained: string[];
  token: WriteToken;
}

/** The running plan and its position. */
export interface RunningPlan {
  /** F4 has also promoted the target, so the plan cannot be dropped even if that step restarts (P6.2). */
  isPromoted?: true;
  /** It was requested while the object was being deleted, so the deletion waits for it (P12.6). */
  precedesDeletion?: true;
  record: RecordedPlan;
  sequence: PlacementSequenceName;
  /** Index of the current step in the sequence. */
  index: number;
  part: 'gate' | 'write' | 'proof' | 'after' | 'end';
  /** Index of the current write in `writes` or `after`. */
  write: number;
  /** When the current part began, in milliseconds. */
  since: number;
  /** Steps that the user has skipped (P11.3). */
  skipped: string[];
  /** Replication ids whose MaintenanceMode has our claim. */
  claimed: string[];
  /** The plan to resume if this one is dropped: a deploy, or a plan that was past its point of no return (P9, I5). */
  base?: RunningPlan;
  /** The failover is being reversed: F8 and F9 are held, and the source's manifest is primary again (P9). */
  isBack?: boolean;
  /** The status and settled intent from before the plan. Dropping the plan restores them. */
  before: { shown: PlacementStatusFields; settled?: PlacementIntent };
  steps: PlanView['steps'];
}

/** Why adoption is paused (P13.4). */
export interface PlacementPause {
  answer: 'Stop' | 'AllowFailover';
  message: string;
  reason?: 'TwoPrimaries' | 'StoreUnknown' | 'ClusterUnreachable' | 'Superseded';
  /** Set if no failover is possible. It replaces the usual advice. */
  remedy?: string;
  /** When the pause began, in milliseconds. */
  since: number;
  /** The latest generation when the pause began. A Failover needs a later generation or a manual retry. */
  generation: number;
  /** Whether the user has run `resolve retry` since the pause began. */
  word: boolean;
}

/** A wait that has exceeded its time limit. */
export interface StuckWait {
  reason: string;
  record?: WaitRecord;
  /** The claims that a skip gives up (P27.4). */
  claims?: string[];
  /** Identifies the wait in the workflow runs of releases up to 0.2.0. */
  message: string;
  /** What users see in its place (P10.7). */
  explanation?: string;
  since: string;
  /** When the last Event about it was emitted, in milliseconds. */
  told: number;
  plan: number;
  step: string;
}

/** The status fields that the workflow owns. */
export interface PlacementStatusFields {
  phase?: string;
  progression?: string;
  preferredDecision?: PlacementUpdate['preferredDecision'];
  actionStartTime?: string;
  actionDuration?: string;
  available?: PlacementCondition;
  peerReady?: PlacementCondition;
}

/** What the workflow remembers about VolSync (P19). Times are in milliseconds. */
export interface VolSyncMemory {
  /** The claims of each cluster's last known primary. */
  claims: Record<string, VolSyncClaims>;
  /** When each cluster was last demoted. Only a later sync leaves a snapshot there. */
  demotedAt?: Record<string, number>;
  /** The cluster on which R2 stopped the schedule, and when. */
  stopped?: { cluster: string; at: number };
  /** When the key is checked next, and why the last check failed. */
  key?: { dueAt: number; failure?: { reason: StuckReason; message: string } };
  /** The generation whose failover F1 holds for claims without a copy, and whether the user has skipped that wait. */
  held?: { generation: number; isSkipped?: true };
}

export interface PlacementState {
  /** 0 until the placement is adopted in this epoch. */
  fence: number;
  /** The number of the latest plan. `writes` counts its write attempts. */
  plan: number;
  writes: number;
  clusters?: [string, string];
  vrgNamespace?: string;
  /** The cluster that was last confirmed as primary. */
  home?: string;
  running?: RunningPlan;
  /** The last plan that ended. */
  last?: RecordedPlan;
  /** The intent that was last completed or is in progress. Requesting it again starts no plan. */
  settled?: PlacementIntent;
  /** The latest generation that needs no further plan: it was started, completed or rejected, or requests nothing. */
  handled: number;
  /** The latest generation that was evaluated. */
  observed: number;
  written: Record<string, WrittenVrg>;
  decision?: WrittenDecision;
  /** The writes of F4 and F5, if they were requested together and their outcome is unknown (P6.2). */
  unconfirmed?: { plan: number; decision: WrittenDecision; promotion: Promotion };
  /** F2 has not asked the source, so its view may hide that it is silent. `due` asks with the next observation. */
  sourceQuery?: 'skipped' | 'due';
  /** Whether each cluster has had a decision since it was last confirmed Secondary (F3). */
  placed: Record<string, boolean>;
  /** Last known replication ids, by cluster. */
  replicationIds: Record<string, ReplicationId[]>;
  /** The replicated claims that were last known to be protected (P27.1). */
  protectedClaims?: string[];
  /** The UID of the VRG that may shorten that list. */
  claimsVrg?: string;
  /** By cluster: the claims that were missing while a workload could create them empty (P27.5). */
  unrestored?: Record<string, string[]>;
  /** The generation whose relocation the user has allowed although no store is usable. */
  storesSkippedFor?: number;
  /** The claims whose loss the user has accepted for the move of one generation (P27.4). */
  skippedClaims?: { generation: number; claims: string[] };
  /** The generation whose move may lose any claim that cannot be restored. */
  lossAcceptedFor?: number;
  /** The request that F1 or R1 has found without a usable copy (P29.2). */
  heldCopy?: { generation: number; copy: PeerCopy; isSkipped?: true };
  /** The peer's copy, if a fresh read of the primary has shown that it is old (P29.8). */
  oldCopy?: OldCopy | undefined;
  /** The generation of a failover that could not start before the target of a relocation was primary (P9.5). */
  heldInOutage?: number;
  /** The pending request, if it may no longer be wanted. `D/stale-request` keeps it for the next epoch. */
  stale?: StaleRequest | undefined;
  /** The pending move, once it has had to wait. If the spec replaces it, it counts as used (P9.6). */
  waitingMove?: Pick<StaleRequest, 'move' | 'requestedAt'>;
  /** Set from the first VolSync claim on. */
  volSync?: VolSyncMemory;
  /** The cluster from which objects were last copied to the peer, when the next copy is due, and its failure (P18.7). */
  peerCopy?: { from: string; dueAt?: number; failure?: string };
  paused?: PlacementPause;
  stuck?: StuckWait;
  shown: PlacementStatusFields;
  past: PlanView[];
  /** Clusters that the user has abandoned (P12.3). */
  abandoned: string[];
  /** The old primary that the user abandoned during the cleanup of this plan (P12.3). */
  abandonedInCleanup?: { plan: number; cluster: string; mayBeDetached?: true };
  /** IDs of the most recently received manual requests, used to ignore duplicates. */
  heard?: string[];
  /** When Ramen had last renewed its Lease, as of the adoption. */
  leaseRenewedAt?: string;
  /** A problem found while idle (P3.10): when it began, in milliseconds, and why the peer cannot take over. */
  trouble?: { since: number; ofPeer?: string };
  /** The generation whose relocation the user has allowed although no claim is protected (P18.2). */
  relocatesWithoutClaims?: number;
  /** When each object was last repaired, in milliseconds. */
  mendedAt?: Record<string, number>;
  /** When a higher fence was last detected, in milliseconds. */
  raisedAt?: number;
  /** The last rejected spec, so that it is reported only once, and the Available condition to restore afterwards. */
  refused?: { generation: number; message: string; available?: PlacementCondition };
}

export const initialPlacementState = (): PlacementState => ({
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
