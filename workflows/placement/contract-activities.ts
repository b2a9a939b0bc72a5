/**
 * Activities of placements on workers (P16). Expected ends are values; what is thrown is tried again (1 s × 2, up to 10 s,
 * without end). 403, 409 and 422 of an API server are values; 5xx, timeouts and a lost connection are thrown.
 *
 * The bridge's are those of every entity: `mirror` and `record` with a `PlacementUpdate` (`DrClusterUpdate`), `release`.
 * `record` writes annotations `D/plan`, `R/last-action`, `R/last-app-deployment-cluster`, `R/app-namespace` and
 * `R/test-failover-dryrun` (`null` removes one). While the Lease is held by another it throws, retryable (P1.4).
 */
import type { PlacementAuthority, PlacementAction, Resolve, Token, DrClusterDesired } from './contract.js';
import type { EntityIdentity } from '../core/contract-entity.js';

/** Where a placement's objects are, once known: the same in every call of a plan. Absent ones the activity finds by P1.6, P4.1. */
export interface Site {
  /** Namespace of the VRG on the managed clusters. */
  vrgNamespace?: string;
  /** Names of both clusters. Absent: those of the DRPolicy, else of `D/plan`. */
  clusters?: [string, string];
}

/* ---------------------------------------------------------------- observe */

export interface ObserveTask {
  authority: PlacementAuthority;
  site: Site;
  /** Clusters to be asked. `[]`: the hub alone. `both`: both of the site. */
  clusters: string[] | 'both';
  /**
   * Of these the view is re-created, and its answer awaited for at most 5 s (P3.4). Of all others the view is read as it is;
   * one that is missing is created.
   */
  fresh: string[] | 'both';
  /** Token that a cluster's VRG is expected to carry: a result that carries it (or a higher one) is fresh. */
  awaited: Record<string, Token>;
  /** Sets `updateIntervalSeconds` of the views asked: 1 or 30. `untilProtected`: 1 where one shows a primary that is not (P3.6). */
  pace: 'fast' | 'slow' | 'untilProtected';
  /** Clusters that are not asked, and whose views are set to 30. */
  slowed?: string[];
  /** For P2: whether it was deployed before (then P2.2 and P2.5 are lenient); absent: judge nothing. */
  judge?: { deployed: boolean; home?: string };
  /** It needs no MaintenanceModes: claims are left out and, except for Metro, DRClusters. */
  isBrief?: true;
  /** What all placements read may be two seconds old (P3.9). */
  mayRecall?: true;
}

export interface Observation {
  /** RFC 3339, when the answer was complete. */
  at: string;
  hub: HubFacts;
  /** Of each cluster that was asked. */
  clusters: Record<string, ClusterAnswer>;
}

/** P3.3. */
export type ClusterAnswer =
  | { kind: 'Found'; fresh: boolean; vrg: VrgFacts; /** The condition's last change. */ at?: string }
  | { kind: 'Absent'; fresh: boolean; at?: string }
  | {
      kind: 'Unknown';
      reason: 'NoManagedCluster' | 'NotAvailable' | 'NoAnswer' | 'Malformed' | 'Failed';
      message: string;
      /** The result of before, if the view has one: explains, proves nothing. */
      last?: VrgFacts;
      at?: string;
    };

/** The VRG that a view shows, be it the result of before. */
export const lastVrgOf = (answer: ClusterAnswer): VrgFacts | undefined =>
  answer.kind === 'Found' ? answer.vrg : answer.kind === 'Unknown' ? answer.last : undefined;

/** Whether a view shows a primary that is not protected, be its cluster heard or not. */
export function awaitsProtection(answer: ClusterAnswer): boolean {
  const vrg = lastVrgOf(answer);
  return vrg?.replicationState === 'primary' && !vrg.protected.ok;
}

/** What steps read of a VRG in a view. Unknown strings pass as they are: they equal nothing that is awaited. */
export interface VrgFacts {
  uid: string;
  deleting: boolean;
  generation: number;
  observedGeneration: number;
  /** Annotation `D/token`. */
  token?: Token;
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
  /** DataReady, DataProtected, ClusterDataReady, ClusterDataProtected, as they are there. Messages cut at 300 characters. */
  conditions: Record<string, { status: string; reason: string; message: string; observedGeneration: number }>;
  /** Protected of home, by all its checks, as the bridge would project it now. */
  protected: { ok: boolean; message: string };
  /** Distinct replicationIDs among protectedPVCs whose storage has mode Failover. */
  failoverIds: ReplicationId[];
  /** Storage classes that its volumes use. */
  storageClasses?: string[];
  /** Names of PVCs that keep it from being Secondary: not deleted, or in use; at most ten. */
  holdingPvcs: string[];
  lastGroupSyncTime?: string;
  /** Of spec.async/sync.peerClasses; absent = none. */
  peerClassesDigest?: string;
  /** `protectedByVolSync` PVCs, or label `global-vgr` (P2.8). */
  unsupported?: string;
}

export interface ReplicationId {
  replicationId: string;
  storageProvisioner: string;
}

export interface HubFacts {
  /** Another holds the Lease of P1.4. */
  leaseHeld: boolean;
  /** When it last did: a change means that it has run meanwhile. */
  leaseRenewedAt?: string;
  /** `undefined`: gone. */
  drpc?: DrpcFacts;
  vrgNamespace: string;
  /** Undefined: missing. */
  policy?: {
    deleting: boolean;
    validated: boolean;
    isMetro: boolean;
    clusters: [string, string];
    schedulingIntervalMs: number;
  };
  /** Undefined: missing. */
  placement?: {
    uid: string;
    deleting: boolean;
    /** Finalizer and annotations of P1.5 are there. */ isMarked: boolean;
  };
  /** All PDs of the Placement together. `uid`s for I3; `stray`: more than one PD has decisions, or more than one is unretained. */
  decision: {
    /** Cluster with an unretained decision. */
    current?: string;
    /** Clusters with a decision whose reason is RetainedForFailover. */
    retained: string[];
    /** Highest `D/token` of a PD. */
    token?: Token;
    stray: boolean;
  };
  /** Of both clusters of the site. */
  clusters: Record<string, HubClusterFacts>;
  /** P2, where asked for. */
  judgement?: Judgement;
}

export interface DrpcFacts {
  generation: number;
  deleting: boolean;
  /** Its status is not the workflow's: it is gone, or the bridge has written a trouble into it. */
  isStatusStale?: boolean;
  /** Text of `D/plan`, cut at 4 KB. */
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
  /** ManifestWork of the VRG. Undefined: 404. */
  work?: WorkFacts;
  /** While it retires: uid of the ManifestWork of the namespace; undefined: 404. */
  namespaceWork?: string;
  /** While it retires: uid of the view of the VRG. */
  view?: string;
  /** Undefined: no DRCluster of that name. */
  drCluster?: {
    deleting: boolean;
    /** Condition Fenced is True at metadata.generation. */
    fenced: boolean;
    /** replicationIDs whose FailoverActivated is True in status.maintenanceModes. */
    activated: string[];
  };
  /** MaintenanceMode MWs in its namespace that carry this plan's `D/claim.<uid>`: replicationIDs. */
  claims: string[];
}

/** ManifestWork of a VRG: what it says, not what became of it. */
export interface WorkFacts {
  uid: string;
  deleting: boolean;
  /** While it is being deleted. */
  finalizers?: string[];
  /** `R/drpc-uid` in its VRG. */
  drpcUid?: string;
  token?: Token;
  replicationState: string;
  action: string;
  dryRun: boolean;
  prepareForFinalSync: boolean;
  runFinalSync: boolean;
  test?: string;
  /** Whether its content is what it would be if written now with the same state (peerClasses, profiles, selector…). */
  isCurrent: boolean;
  /** Applied=False, and why: explains only. */
  notApplied?: string;
  /** It holds no VRG that can be read: somebody has edited it. */
  malformed?: true;
}

/** P2: of the DRPC's generation at the time of reading. */
export type Judgement =
  | { kind: 'Accepted'; generation: number; warnings: { reason: string; message: string }[] }
  | { kind: 'Awaited'; generation: number; message: string }
  | {
      kind: 'Refused';
      generation: number;
      reason: string;
      message: string;
      /** What the clusters hold is not taken over. */
      isForeign?: true;
    };

/* ------------------------------------------------------------------ write */

export interface WriteTask<S = PlacementAuthority | PlacementAuthority<DrClusterDesired>> {
  authority: S;
  site: Site;
  /** Tokens stand on VRGs and PDs; absent for all other targets. */
  token?: Token;
  mutation: Mutation;
  /** As of a look. */
  mayRecall?: true;
}

/** How a VRG manifest is to be; all else the activity builds from DRPC, DRPolicy, DRClusters and settings. */
export interface VrgWant {
  replicationState: 'primary' | 'secondary';
  /** `''`: none; absent: left as it is. */
  action?: PlacementAction | '';
  prepareForFinalSync: boolean;
  runFinalSync: boolean;
  dryRun: boolean;
  /** Annotation `R/test-failover-dryrun`; absent: left as it is (agents never remove an annotation). */
  test?: 'true' | 'false';
}

export type Mutation =
  /** ManifestWork of the application's namespace, Orphan. */
  | { kind: 'namespace'; cluster: string }
  /** ManifestWork of the VRG, and its view. */
  | { kind: 'vrg'; cluster: string; want: VrgWant }
  /** ManifestWork made from the VRG in its view, all of its spec unchanged, with our uid (P13.3). */
  | { kind: 'adopt'; cluster: string }
  /** The decisions, whole: `current` unretained, each `retained` with reason RetainedForFailover. `null`: none. First the token. */
  | { kind: 'decision'; current: string | null; retained: string[] }
  /** Finalizer and annotations of P1.5 on the Placement. */
  | { kind: 'placement' }
  /** MaintenanceMode MW on `cluster` with our claim (P14.3). */
  | { kind: 'claim'; cluster: string; replicationId: string; storageProvisioner: string }
  /** Takes our claims off all MaintenanceMode MWs of these clusters; the last one deletes the MW. */
  | { kind: 'release'; clusters: string[] }
  /** Of a DRCluster: NetworkFence MW on the peer. */
  | { kind: 'fence'; state: 'Fenced' | 'Unfenced'; peer: string }
  /** Of a DRCluster: MW `ramen-dr-cluster`. */
  | { kind: 'drCluster' }
  /** Of a DRCluster: claims on its MaintenanceMode MWs without an open plan. */
  | { kind: 'sweepClaims'; uids: string[] };

export type WriteResult =
  /** `decision`: of a write of decisions, what the hub has answered to it. */
  | { kind: 'Written'; decision?: HubFacts['decision'] }
  /** It said all of that already, the token included: also after an answer that was lost. */
  | { kind: 'Unchanged' }
  /** A higher token is there; nothing was written. */
  | { kind: 'Superseded'; token: Token }
  /** Somebody writes at the same time: five attempts lost. Asked again. */
  | { kind: 'Conflict'; message: string }
  /** The object is being deleted: it is awaited. */
  | { kind: 'Deleting'; message: string }
  /** The MW carries another drpc-uid: adoption. */
  | { kind: 'OtherOwner'; uid: string }
  | { kind: 'Forbidden'; message: string }
  /** 422, or content that cannot be built (such as: the DRPolicy is gone and no manifest has been before). */
  | { kind: 'Invalid'; message: string }
  /** What it should be in is missing: the Placement, the cluster's namespace. */
  | { kind: 'Missing'; message: string }
  | { kind: 'LeaseHeld'; message: string }
  /** Final: seal, workflow or generation (P16). */
  | { kind: 'NotSealed'; message: string };

/* ----------------------------------------------------------------- remove */

export interface RemoveTask<S = PlacementAuthority | PlacementAuthority<DrClusterDesired>> {
  authority: S;
  site: Site;
  target:
    | { kind: 'vrgWork' | 'namespaceWork' | 'view'; cluster: string; uid: string }
    /** Finalizer and annotations of the Placement. */
    | { kind: 'placement'; uid: string }
    /** Of a DRCluster: NetworkFence MW and view on the peer; MW `ramen-dr-cluster`. */
    | { kind: 'fenceWork'; peer: string; uid: string }
    | { kind: 'clusterWork'; uid: string };
}

export type RemoveResult =
  /** Deletion is requested; whether it is gone the next look says. */
  | { kind: 'Requested' }
  /** 404, or another uid: what was meant is gone. */
  | { kind: 'Gone' }
  | { kind: 'Forbidden'; message: string }
  | { kind: 'LeaseHeld'; message: string }
  | { kind: 'NotSealed'; message: string };

/* ------------------------------------------------------------------ store */

export interface StoreTask {
  authority: PlacementAuthority;
  site: Site;
}

/** P3.7: the newest primary that any profile of both clusters knows. */
export type StoreAnswer =
  | {
      kind: 'Found';
      /** Its annotation `R/destination-cluster`. */
      cluster: string;
      /** status.lastUpdateTime. */
      at: string;
      action: string;
      drpcUid?: string;
      token?: Token;
      failoverIds: ReplicationId[];
      lastGroupSyncTime?: string;
    }
  | { kind: 'None' }
  | { kind: 'Unknown'; message: string };

/* ---------------------------------------------------------------- cluster */

export interface ObserveClusterTask {
  authority: PlacementAuthority<DrClusterDesired>;
  /** Lists the bucket anew (10 s); else only the hub is read. */
  store: boolean;
}

/** What `drCluster` reads (P14.2, P14.3). */
export interface DrClusterObservation {
  at: string;
  leaseHeld: boolean;
  /** Undefined: the DRCluster is gone. */
  deleting?: boolean;
  generation?: number;
  /** Of the profile of its spec; only where asked for. */
  store?: { kind: 'Listed' } | { kind: 'NoS3' } | { kind: 'UnknownProfile' | 'Failed'; message: string };
  /** MW `ramen-dr-cluster`. Undefined: 404. */
  clusterWork?: { uid: string; deleting: boolean; notApplied?: string };
  /** Names of DRPolicies that name it. */
  policies: string[];
  /** The other clusters of these policies; the first, by name, is asked to fence. */
  peers: string[];
  /** `cidrs` and storage annotations are there (else `FenceError`). */
  fenceable: { ok: true } | { ok: false; message: string };
  /** NetworkFence MW on `peer`, and what its view says. Undefined: 404. */
  fence?: {
    peer: string;
    uid: string;
    deleting: boolean;
    state: string;
    /** View: fresh result. */ result?: string;
    message?: string;
  };
  /** A failover whose old home it is, before the write of F9, while the other cluster, not fenced, has an unretained decision. */
  heldBy?: string;
  /** MaintenanceMode MWs in its namespace, from their views. */
  maintenanceModes: {
    storageProvisioner: string;
    targetID: string;
    state: string;
    conditions: { type: string; status: 'True' | 'False' | 'Unknown'; reason: string; message: string }[];
    /** Uids of DRPCs that claim it. */
    claims: string[];
    /** Of these, those without an open plan (`D/plan` done, or no such DRPC). */
    staleClaims: string[];
  }[];
}

/** On the worker's queue. Observe and store 15 s, write and remove 30 s, one attempt of `store`. */
export interface PlacementActivities {
  'placement.observe': (task: ObserveTask) => Promise<Observation>;
  'placement.observeCluster': (task: ObserveClusterTask) => Promise<DrClusterObservation>;
  'placement.write': (task: WriteTask) => Promise<WriteResult>;
  'placement.remove': (task: RemoveTask) => Promise<RemoveResult>;
  'placement.store': (task: StoreTask) => Promise<StoreAnswer>;
  /** Local: whether the bridge has said this (`sealedResolve`). */
  'placement.vouchResolve': (task: {
    entity: EntityIdentity;
    resolve: Resolve;
  }) => Promise<{ kind: 'vouched' } | { kind: 'refused'; message: string }>;
}
