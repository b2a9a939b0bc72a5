/** What one read of the hub and its clusters returns (P3). */
import type { AwaitedClaims } from '../../../api/placement/awaited-claims.js';
import type { PlacementAction, WriteToken } from '../contract.js';
import type { WarningCode } from '../../../api/core/warning.js';
import type { MoveOrigins, StaleRequest } from '../../../api/placement/requests.js';
import type { OldCopy } from '../../../api/placement/peer-copy.js';

export interface PlacementObservation {
  /** When the observation was completed (RFC 3339). */
  at: string;
  hub: HubFacts;
  /** The result for each cluster that was read. */
  clusters: Record<string, ClusterAnswer>;
  /** The UIDs of the views that did not answer a fresh read in time, by cluster. */
  pendingViews?: Record<string, string>;
  /** Whether many placements wait for views of these clusters (P11.6). */
  isCrowded?: boolean;
  /** Set if it was requested. */
  stored?: StoredClaims;
  /** If it was requested: the claims that GitOps deploys and a primary does not protect, by cluster (P18.11). */
  unprotectedClaims?: Record<string, string[]>;
}

/** The claims in the S3 store from which a promotion would restore (P27.3). */
export type StoredClaims =
  | { kind: 'Listed'; profile: string; claims: string[] }
  | { kind: 'Unknown'; message: string };

/** The result of reading a cluster's VRG (P3.3). */
export type ClusterAnswer =
  | { kind: 'Found'; fresh: boolean; vrg: VrgFacts; /** The condition's last change. */ at?: string }
  | { kind: 'Absent'; fresh: boolean; at?: string }
  | {
      kind: 'Unknown';
      reason: 'NoManagedCluster' | 'NotAvailable' | 'NoAnswer' | 'Malformed' | 'Failed';
      message: string;
      /** The view's previous result, if any. It is informational and proves nothing. */
      last?: VrgFacts;
      at?: string;
    };

/** The VRG that a view shows, even if it is only the previous result. */
export const lastVrgOf = (answer: ClusterAnswer): VrgFacts | undefined =>
  answer.kind === 'Found' ? answer.vrg : answer.kind === 'Unknown' ? answer.last : undefined;

/** Whether a view shows an unprotected primary, whether or not its cluster is reachable. */
export function awaitsProtection(answer: ClusterAnswer): boolean {
  const vrg = lastVrgOf(answer);
  return vrg?.replicationState === 'primary' && !vrg.protected.ok;
}

/** What the deletion of a VRG depends on (P12.5). Released histories have neither field. */
export interface DeletionFacts {
  /** Its S3 profiles. */
  stores?: string[];
  /** Annotation `R/do-not-delete-pvc`. */
  keepsClaims?: boolean;
}

/** The fields of a VRG that steps read from a view. Unknown strings are passed through and match no awaited value. */
export interface VrgFacts extends DeletionFacts {
  uid: string;
  deleting: boolean;
  generation: number;
  observedGeneration: number;
  /** Annotation `D/token`. */
  token?: WriteToken;
  /** Annotation `R/drpc-uid`. */
  drpcUid?: string;
  destinationCluster?: string;
  replicationState: string;
  action: string;
  dryRun: boolean;
  prepareForFinalSync: boolean;
  runFinalSync: boolean;
  /** Annotation `R/test-failover-dryrun`. */
  test?: string;
  state: string;
  prepareForFinalSyncComplete: boolean;
  finalSyncComplete: boolean;
  /**
   * DataReady, DataProtected, ClusterDataReady and ClusterDataProtected, if present. Messages are truncated to 300
   * characters.
   */
  conditions: Record<string, { status: string; reason: string; message: string; observedGeneration: number }>;
  /** The primary's Protected condition with all its checks, as the bridge would compute it now. */
  protected: { ok: boolean; message: string };
  /** Distinct replicationIDs among protectedPVCs whose storage has mode Failover. */
  failoverIds: ReplicationId[];
  /** It protects no PVC (P18.2). */
  hasNoClaims?: true;
  /** Why the operator cannot restore the claims from the S3 stores. */
  restoreError?: string;
  /** The claims that its storage replicates, as `namespace/name`. Absent if it has no S3 store (P27.1). */
  claims?: string[];
  /** Those of them that are not ready, or are left over from an earlier generation. */
  unreadyClaims?: string[];
  /** Only the leftovers. */
  staleClaims?: string[];
  /** Up to ten PVCs that prevent it from becoming Secondary because they are in use or not deleted. */
  holdingPvcs: string[];
  /** The operator is removing the application's virtual machines by itself (P18.5). */
  isCleaningUp?: true;
  lastGroupSyncTime?: string;
  /** Digest of spec.async/sync.peerClasses. Absent if there are none. */
  peerClassesDigest?: string;
  /** Set if the VRG has the label `global-vgr` (P2.8). */
  unsupported?: string;
  /** Set if the VRG has VolSync claims or destinations. */
  volSync?: VolSyncFacts;
}

/** The time of each VolSync claim's last sync, or `''` before the first. Claims are named `namespace/name`. */
export type VolSyncClaims = Record<string, string>;

export interface VolSyncFacts {
  claims: VolSyncClaims;
  /** The claims in `rdSpec`. */
  destinations: string[];
  /** The destinations that a promotion cannot restore, because no sync has completed. */
  withoutSnapshot?: string[];
  /** Submariner is off, so a new claim is not DataReady until the peer receives it (P19.6). */
  needsAddresses?: true;
}

export interface ReplicationId {
  replicationId: string;
  storageProvisioner: string;
}

export interface HubFacts {
  /** Another controller holds the Lease (P1.4). */
  leaseHeld: boolean;
  /** When that controller last renewed the Lease. A change means that it has run in the meantime. */
  leaseRenewedAt?: string;
  /** Undefined if the DRPC no longer exists. */
  drpc?: DrpcFacts;
  vrgNamespace: string;
  /** Undefined if the DRPolicy is missing. */
  policy?: {
    deleting: boolean;
    validated: boolean;
    isMetro: boolean;
    clusters: [string, string];
    schedulingIntervalMs: number;
    /** Claims under this policy may be protected by VolSync. */
    allowsVolSync?: true;
  };
  /** Undefined if the Placement is missing. */
  placement?: {
    uid: string;
    deleting: boolean;
    /** Has the finalizer and annotations of P1.5. */ isMarked: boolean;
  };
  /**
   * All PlacementDecisions of the Placement, merged (I3). `stray` means that more than one has decisions, or that more
   * than one decision is unretained.
   */
  decision: {
    /** Cluster with an unretained decision. */
    current?: string;
    /** Clusters with a decision whose reason is RetainedForFailover. */
    retained: string[];
    /** The highest `D/token` of any PlacementDecision. */
    token?: WriteToken;
    stray: boolean;
  };
  /** The S3 profiles that a VRG may keep (P12.5). Absent in a brief observation. */
  liveStores?: string[];
  /** Has an entry for both clusters of the site. */
  clusters: Record<string, HubClusterFacts>;
  /** The result of validating the spec (P2), if requested. */
  judgement?: PlacementValidation;
}

export interface DrpcFacts {
  generation: number;
  deleting: boolean;
  /** The status is not what the workflow last wrote: it is missing, or the bridge has reported a problem in it. */
  isStatusStale?: boolean;
  /** It is a discovered application or has a Recipe, so its peer needs copies of objects (P18.7). */
  needsPeerCopies?: true;
  /** The value of `D/plan`, truncated to 4 KB. */
  plan?: string;
  /** The value of `D/claims`. */
  awaitedClaims?: AwaitedClaims;
  lastAction?: string;
  lastCluster?: string;
  appNamespace?: string;
  testDryRun?: string;
  phase?: string;
  progression?: string;
  preferredDecision?: string;
  lastGroupSyncTime?: string;
  /** Whether the primary protected claims when its view last had a result. */
  protectsClaims?: boolean;
  /** An Emergency run has requested this generation. */
  isEmergency?: true;
  /** The fields of the spec's move that only an apply has set (P9.6). */
  origins?: MoveOrigins;
  /** `D/requested-at`, while it is fresh. */
  requestedAt?: string;
  /** The value of `D/stale-request`. */
  staleRequest?: StaleRequest;
  /** The value of `D/old-copy`. */
  oldCopy?: OldCopy;
  /** The application has declared that it needs no volume (P18.2). */
  hasNoData?: true;
  /** The claims that `D/no-data` lists. */
  expendableClaims?: string[];
  conditions: Partial<Record<'Available' | 'PeerReady', { status: string; reason: string }>>;
}

export interface HubClusterFacts {
  /** The VRG's ManifestWork. Undefined if not found. */
  work?: WorkFacts;
  /** During deletion: the UID of the namespace's ManifestWork. Undefined if not found. */
  namespaceWork?: string;
  /** During deletion: the UID of the VRG's view. */
  view?: string;
  /** Undefined if there is no DRCluster with this name. */
  drCluster?: {
    deleting: boolean;
    /** Condition Fenced is True at metadata.generation. */
    fenced: boolean;
    /** Set if the spec requests a fence that is not in place: what the DRCluster reports about it. */
    pendingFence?: string;
    /** replicationIDs whose FailoverActivated is True in status.maintenanceModes. */
    activated: string[];
  };
  /**
   * The replicationIDs of the MaintenanceMode ManifestWorks in the cluster's namespace that carry this plan's
   * `D/claim.<uid>`.
   */
  claims: string[];
}

/** The desired state in a VRG's ManifestWork, as opposed to the state on the cluster. */
export interface WorkFacts extends DeletionFacts {
  uid: string;
  deleting: boolean;
  /** Set only while it is being deleted. */
  finalizers?: string[];
  /** `R/drpc-uid` in its VRG. */
  drpcUid?: string;
  token?: WriteToken;
  replicationState: string;
  action: string;
  dryRun: boolean;
  prepareForFinalSync: boolean;
  runFinalSync: boolean;
  test?: string;
  /**
   * Whether rewriting it now with the same state would leave its content unchanged (peerClasses, profiles, selector and
   * so on).
   */
  isCurrent: boolean;
  /** The claims in `rdSpec`, if there are any. */
  destinations?: string[];
  /** Its `rdSpec` or `rsSpec` lacks something that the peer's view reports (P19.4, P19.6). */
  isVolSyncBehind?: true;
  /** The reason for Applied=False. Informational only. */
  notApplied?: string;
  /** It was edited and no longer contains a readable VRG. */
  malformed?: true;
}

/** The result of validating the spec (P2), for the DRPC's generation at the time of the read. */
export type PlacementValidation =
  | { kind: 'Accepted'; generation: number; warnings: { reason: WarningCode; message: string }[] }
  | { kind: 'Awaited'; generation: number; message: string }
  | {
      kind: 'Refused';
      generation: number;
      reason: string;
      message: string;
      /** The resources on the clusters must not be adopted. */
      isForeign?: true;
      /** The fix is in an object that the bridge does not watch, so no refresh signal will announce it. */
      isPolled?: true;
    };

/* ------------------------------------------------------------------ write */

/**
 * The desired state of a VRG manifest. The activity builds the rest from the DRPC, DRPolicy, DRClusters and settings.
 */
export interface VrgWant {
  replicationState: 'primary' | 'secondary';
  /** `''` clears the action. If absent, the action is left unchanged. */
  action?: PlacementAction | '';
  prepareForFinalSync: boolean;
  runFinalSync: boolean;
  dryRun: boolean;
  /** Annotation `R/test-failover-dryrun`. If absent, it is left unchanged (agents never remove an annotation). */
  test?: 'true' | 'false';
}
