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
import type { PlacementObservation, VolSyncClaims, ReplicationId, HubFacts, VrgWant } from './observation.js';
import type {
  PlacementAuthority,
  PlacementResolveRequest,
  WriteToken,
  DrClusterDesired,
} from '../contract.js';
import type {
  DrClusterMutation,
  DrClusterObservation,
  DrClusterRemoval,
  ObserveClusterTask,
} from './cluster.js';
import type { EntityIdentity } from '../../core/contract-entity.js';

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
   * Clusters whose view is recreated, waiting briefly for the result (P3.4). For all other clusters the existing
   * view is read, and a missing view is created.
   */
  fresh: string[] | 'both';
  /** In a crowd, the view of this cluster need not be recreated if it confirms Secondary with the awaited token (P11.6). */
  trusted?: string | undefined;
  /** The UIDs of views that an earlier fresh read left unanswered, by cluster. They are not recreated. */
  pendingViews?: Record<string, string>;
  /** The token that each cluster's VRG is expected to carry. A result with this token or a higher one is fresh. */
  awaited: Record<string, WriteToken>;
  /**
   * Sets `updateIntervalSeconds` of the views that are read. `untilProtected` is fast if a view shows an unprotected
   * primary (P3.6).
   */
  pace: 'fast' | 'slow' | 'untilProtected';
  /** Clusters whose views are slowed down, whatever the pace and whether or not they are read. */
  slowed?: string[];
  /** In a crowd, this cluster's view is slowed down as soon as it shows the awaited manifest in the state Primary. */
  slowedOnceReady?: string;
  /** Requests validation of the spec (P2). If the application was deployed before, P2.2 and P2.5 are lenient. */
  judge?: { deployed: boolean; home?: string };
  /** Clusters whose S3 store counts as lost unless it responds (P12.5). */
  abandoned?: string[];
  /** Also lists the claims in the S3 stores (P27.3). */
  listsStoredClaims?: 'ifBothRespond' | 'always';
  /** Also compares the claims of each primary with those that GitOps deploys (P18.11). */
  listsDeployedClaims?: true | undefined;
  /** Skips MaintenanceModes: claims are omitted, and so are DRClusters except with Metro. */
  isBrief?: true;
  /** Allows objects shared by all placements to come from a cache up to two seconds old (P3.9). */
  mayRecall?: true;
}

export interface WriteTask<S = PlacementAuthority | PlacementAuthority<DrClusterDesired>> {
  authority: S;
  site: PlacementSite;
  /** Set only for writes to VRGs and PlacementDecisions. */
  token?: WriteToken;
  mutation: PlacementMutation;
  /** Follows a write of decisions. A worker may leave it undone. */
  promotion?: Promotion;
  /** Allows cached reads, as in {@link ObserveTask}. */
  mayRecall?: true;
}

/** The writes of F5: the namespace and the primary VRG on a cluster (P6.2). */
export interface Promotion {
  cluster: string;
  want: VrgWant;
  token: WriteToken;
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
  /** Only removes S3 profiles from a manifest and, with `keepsClaims`, sets `R/do-not-delete-pvc` (P12.5). */
  | { kind: 'vrgSettings'; cluster: string; lostStores: string[]; keepsClaims: boolean }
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
  | { kind: 'Written'; decision?: HubFacts['decision']; isPromoted?: true }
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
      claims?: string[];
      volSyncClaims?: VolSyncClaims;
    }
  | { kind: 'None' }
  /** `isNoneElsewhere`: another store responded, and has no record. */
  | { kind: 'Unknown'; message: string; isNoneElsewhere?: true };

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
