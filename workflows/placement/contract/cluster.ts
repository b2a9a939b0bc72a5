/** What the activities of a DRCluster's workflow read, write and remove (P14, P16). */
import type { DrClusterDesired, PlacementAuthority } from '../contract.js';

export interface ObserveClusterTask {
  authority: PlacementAuthority<DrClusterDesired>;
  /** Also lists the bucket (10 s). Otherwise only the hub is read. */
  store: boolean;
}

/** The reason and message of a condition that is False. */
export interface ClusterProblem {
  reason: string;
  message: string;
}

export interface CidrValidation {
  ok: boolean;
  reason: 'Succeeded' | 'InvalidCIDRsFormat' | 'DetectedCIDRsUnconfigured';
  message: string;
}

/** What `drCluster` reads (P14.2, P14.3). */
export interface DrClusterObservation {
  at: string;
  leaseHeld: boolean;
  /** Undefined if the DRCluster no longer exists. */
  deleting?: boolean;
  generation?: number;
  /** The result for the S3 profile in the spec, if requested. */
  store?: { kind: 'Listed' } | { kind: 'NoS3' } | { kind: 'UnknownProfile' | 'Failed'; message: string };
  /** The ManifestWork `ramen-dr-cluster`. Undefined if not found. */
  clusterWork?: { uid: string; deleting: boolean; notApplied?: string };
  /** Why the cluster is not usable. While this is set, `ramen-dr-cluster` is not created (P14.2, P21.3). */
  problem?: ClusterProblem;
  /**
   * The parts of the cluster's configuration that are not current or, during deletion, not yet removed (P21). Undefined
   * in the histories of releases that configured nothing, as is `cidrs`.
   */
  configProblems?: ClusterProblem[];
  cidrs?: CidrValidation;
  /** Names of the DRPolicies that reference this cluster. */
  policies: string[];
  /** The other clusters in the Metro policies among them. The first by name performs the fencing (P23.1). */
  peers: string[];
  /** Whether the needed fences are known and have valid `cidrs`. If not, the result is `FenceError`. */
  fenceable: { ok: true } | { ok: false; message: string };
  /** The NetworkFence ManifestWorks on `peer` and the state in their views, as one. Undefined if there is none. */
  fence?: {
    peer: string;
    uid: string;
    otherUids?: string[];
    /** A needed fence is missing, is not Fenced, or lacks a CIDR. */
    isIncomplete?: true;
    deleting: boolean;
    state: string;
    /** The view's result, if fresh. */ result?: string;
    message?: string;
    /** `peer` is not a Metro peer, so this fence does not cut the cluster off from its storage. */
    isMisplaced?: true;
  };
  /** An application that blocks unfencing, because its workload may still run on this cluster (P23.5). */
  heldBy?: string;
  /** The MaintenanceMode ManifestWorks in the cluster's namespace, read from their views. */
  maintenanceModes: {
    storageProvisioner: string;
    targetID: string;
    state: string;
    conditions: { type: string; status: 'True' | 'False' | 'Unknown'; reason: string; message: string }[];
    /** Uids of DRPCs that claim it. */
    claims: string[];
    /** The claims without an open plan (`D/plan` is done, or the DRPC does not exist). */
    staleClaims: string[];
  }[];
}

export type DrClusterMutation =
  /** The NetworkFence ManifestWork on the peer. */
  | { kind: 'fence'; state: 'Fenced' | 'Unfenced'; peer: string }
  /** The ManifestWork `ramen-dr-cluster`. */
  | { kind: 'drCluster' }
  /** Removes MaintenanceMode claims that have no open plan. */
  | { kind: 'sweepClaims'; uids: string[] };

export type DrClusterRemoval =
  /** The NetworkFence ManifestWork and view on the peer. */
  | { kind: 'fenceWork'; peer: string; uid: string; otherUids?: string[] }
  /** The ManifestWork `ramen-dr-cluster`. */
  | { kind: 'clusterWork'; uid: string };
