/**
 * The placement activities that run on workers (P16). Expected outcomes are returned as values. Thrown errors are
 * retried indefinitely (after 1 s, doubling up to 10 s) and shown in status. API server responses 403, 409 and 422 are values; 5xx,
 * timeouts and lost connections are thrown.
 *
 * The bridge's activities are the same for every entity: `mirror` and `record` with a `PlacementUpdate` (or
 * `DrClusterUpdate`), and `release`. `record` writes the annotations `D/plan`, `R/last-action`,
 * `R/last-app-deployment-cluster`, `R/app-namespace` and `R/test-failover-dryrun` (`null` removes one). It throws a
 * retryable error while another controller holds the Lease (P1.4).
 */
import type {
  PlacementAuthority,
  PlacementAction,
  PlacementResolveRequest,
  WriteToken,
  DrClusterDesired,
} from './contract.js';
import type {
  DrClusterMutation,
  DrClusterObservation,
  DrClusterRemoval,
  ObserveClusterTask,
} from './contract-cluster.js';
import type { EntityIdentity } from '../core/contract-entity.js';

/**
 * The location of a placement's objects. Once known, it is the same in every call of a plan. The activity looks up
 * missing fields (P1.6, P4.1).
 */
export interface PlacementSite {
  /** Namespace of the VRG on the managed clusters. */
  vrgNamespace?: string;
  /** Names of both clusters. Defaults to those in the DRPolicy, then to those in `D/plan`. */
  clusters?: [string, string];
}

/* ---------------------------------------------------------------- observe */

export interface ObserveTask {
  authority: PlacementAuthority;
  site: PlacementSite;
  /** The clusters to read. `[]` reads only the hub, and `both` reads both clusters of the site. */
  clusters: string[] | 'both';
  /**
   * Clusters whose view is recreated, waiting at most 5 s for the result (P3.4). For all other clusters the existing
   * view is read, and a missing view is created.
   */
  fresh: string[] | 'both';
  /** The token that each cluster's VRG is expected to carry. A result with this token or a higher one is fresh. */
  awaited: Record<string, WriteToken>;
  /**
   * Sets `updateIntervalSeconds` of the views that are read to 1 or 30. `untilProtected` sets 1 if a view shows an
   * unprotected primary (P3.6).
   */
  pace: 'fast' | 'slow' | 'untilProtected';
  /** Clusters that are not read, and whose views are set to 30 s. */
  slowed?: string[];
  /** Requests validation of the spec (P2). If the application was deployed before, P2.2 and P2.5 are lenient. */
  judge?: { deployed: boolean; home?: string };
  /** Skips MaintenanceModes: claims are omitted, and so are DRClusters except with Metro. */
  isBrief?: true;
  /** Allows objects shared by all placements to come from a cache up to two seconds old (P3.9). */
  mayRecall?: true;
}

export interface PlacementObservation {
  /** When the observation was completed (RFC 3339). */
  at: string;
  hub: HubFacts;
  /** The result for each cluster that was read. */
  clusters: Record<string, ClusterAnswer>;
}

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

/** The fields of a VRG that steps read from a view. Unknown strings are passed through and match no awaited value. */
export interface VrgFacts {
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
  lastAction?: string;
  lastCluster?: string;
  appNamespace?: string;
  testDryRun?: string;
  phase?: string;
  progression?: string;
  preferredDecision?: string;
  lastGroupSyncTime?: string;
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
export interface WorkFacts {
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
  | { kind: 'Accepted'; generation: number; warnings: { reason: string; message: string }[] }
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

export interface WriteTask<S = PlacementAuthority | PlacementAuthority<DrClusterDesired>> {
  authority: S;
  site: PlacementSite;
  /** Set only for writes to VRGs and PlacementDecisions. */
  token?: WriteToken;
  mutation: PlacementMutation;
  /** Allows cached reads, as in {@link ObserveTask}. */
  mayRecall?: true;
}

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

export type PlacementMutation =
  /** The ManifestWork of the application's namespace, with delete option Orphan. */
  | { kind: 'namespace'; cluster: string }
  /** ManifestWork of the VRG, and its view. */
  | { kind: 'vrg'; cluster: string; want: VrgWant }
  /**
   * Changes only the VolSync lists of a manifest. Without `remove`, it adds to them from the peer's view (P19.4,
   * P19.6). No other write removes an entry of `rdSpec`.
   */
  | { kind: 'volSync'; cluster: string; remove?: string[] }
  /** The key of VolSync, and the objects that deliver it to both clusters (P19.2, P19.3). */
  | { kind: 'volSyncKey' }
  /** Copies the Recipe and the metadata of the protected namespaces from one cluster to the other (P18.7). */
  | { kind: 'peerCopies'; from: string; to: string }
  /** A ManifestWork built from the VRG in the view, with its spec unchanged and our UID (P13.3). */
  | { kind: 'adopt'; cluster: string }
  /**
   * Replaces all decisions: `current` is unretained (`null` for none), and each of `retained` has reason
   * RetainedForFailover. The token is written first.
   */
  | { kind: 'decision'; current: string | null; retained: string[] }
  /** Finalizer and annotations of P1.5 on the Placement. */
  | { kind: 'placement' }
  /** A MaintenanceMode ManifestWork on `cluster` with our claim (P14.3). */
  | { kind: 'claim'; cluster: string; replicationId: string; storageProvisioner: string }
  /**
   * Removes our claims from all MaintenanceMode ManifestWorks of these clusters. Removing the last claim deletes the
   * ManifestWork.
   */
  | { kind: 'release'; clusters: string[] }
  | DrClusterMutation;

export type WriteResult =
  /** For a write of decisions, `decision` is the hub's response. */
  | { kind: 'Written'; decision?: HubFacts['decision'] }
  /** The object already had this content and token, for example after a lost response. */
  | { kind: 'Unchanged' }
  /** The object has a higher token, so nothing was written. */
  | { kind: 'Superseded'; token: WriteToken }
  /** Update conflict after five attempts. The workflow retries. */
  | { kind: 'Conflict'; message: string }
  /** The object is being deleted. The workflow waits until it is gone. */
  | { kind: 'Deleting'; message: string }
  /** The ManifestWork carries a different drpc-uid, which triggers adoption. */
  | { kind: 'OtherOwner'; uid: string }
  | { kind: 'Forbidden'; message: string }
  /**
   * A 400 or 422 response, a missing namespace, or content that cannot be built (for example, the DRPolicy is gone and
   * there is no earlier manifest).
   */
  | { kind: 'Rejected'; message: string }
  /** Only in recorded histories, where it is reported like `Forbidden`. */
  | { kind: 'Invalid'; message: string }
  /** The parent is missing: the Placement or the cluster's namespace. */
  | { kind: 'Missing'; message: string }
  | { kind: 'LeaseHeld'; message: string }
  /** The seal, workflow or generation is invalid. Not retryable (P16). */
  | { kind: 'NotSealed'; message: string };

/* ----------------------------------------------------------------- remove */

export interface RemoveTask<S = PlacementAuthority | PlacementAuthority<DrClusterDesired>> {
  authority: S;
  site: PlacementSite;
  target:
    | { kind: 'vrgWork' | 'namespaceWork' | 'view'; cluster: string; uid: string }
    /** Finalizer and annotations of the Placement. */
    | { kind: 'placement'; uid: string }
    /** The ManifestWorks of the Recipe. */
    | { kind: 'peerCopies'; clusters: string[] }
    /** The key of VolSync and the objects that deliver it. */
    | { kind: 'volSyncKey' }
    | DrClusterRemoval;
}

export type RemoveResult =
  /** Deletion was requested. The next observation shows whether the object is gone. */
  | { kind: 'Requested' }
  /** The object was not found or has a different UID. */
  | { kind: 'Gone' }
  | { kind: 'Forbidden' | 'Rejected'; message: string }
  | { kind: 'LeaseHeld'; message: string }
  | { kind: 'NotSealed'; message: string };

/* ------------------------------------------------------------------ store */

export interface StoreTask {
  authority: PlacementAuthority;
  site: PlacementSite;
}

/** The newest primary recorded in any S3 profile of either cluster (P3.7). */
export type StoreAnswer =
  | {
      kind: 'Found';
      /** Its annotation `R/destination-cluster`. */
      cluster: string;
      /** status.lastUpdateTime. */
      at: string;
      action: string;
      drpcUid?: string;
      token?: WriteToken;
      failoverIds: ReplicationId[];
      lastGroupSyncTime?: string;
      volSyncClaims?: VolSyncClaims;
    }
  | { kind: 'None' }
  | { kind: 'Unknown'; message: string };

/**
 * These run on the worker's task queue. Observe and store take up to 15 s, write and remove up to 30 s. `store` makes
 * one attempt.
 */
export interface PlacementActivities {
  'placement.observe': (task: ObserveTask) => Promise<PlacementObservation>;
  'placement.observeCluster': (task: ObserveClusterTask) => Promise<DrClusterObservation>;
  'placement.write': (task: WriteTask) => Promise<WriteResult>;
  'placement.remove': (task: RemoveTask) => Promise<RemoveResult>;
  'placement.store': (task: StoreTask) => Promise<StoreAnswer>;
  /** Local activity that verifies the bridge's seal on a manual request (`sealedResolve`). */
  'placement.vouchResolve': (task: {
    entity: EntityIdentity;
    resolve: PlacementResolveRequest;
  }) => Promise<{ kind: 'vouched' } | { kind: 'refused'; message: string }>;
}
