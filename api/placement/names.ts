/**
 * Names, annotations and status values of the placement CRDs: Ramen's, plus Drover's additions (P1). Workflows import
 * this file, so it contains no schemas.
 */
import { GROUP, ANNOTATIONS } from '../core/group.js';

export const RAMEN_GROUP = 'ramendr.openshift.io';
export const RAMEN_API = `${RAMEN_GROUP}/v1alpha1`;
/** `apiVersion`s of the Open Cluster Management resources on the hub. */
export const OCM_APIS = {
  work: 'work.open-cluster-management.io/v1',
  view: 'view.open-cluster-management.io/v1beta1',
  placement: 'cluster.open-cluster-management.io/v1beta1',
  cluster: 'cluster.open-cluster-management.io/v1',
} as const;

const OWN = 'drplacementcontrol.ramendr.openshift.io';

export const RAMEN_ANNOTATIONS = {
  /** On ManifestWorks, views and Placements: the owning DRPlacementControl, which watch handlers enqueue. */
  drpcName: `${OWN}/drpc-name`,
  drpcNamespace: `${OWN}/drpc-namespace`,
  /** On the VRG: the UID of its DRPlacementControl. */
  drpcUid: `${OWN}/drpc-uid`,
  /** On the VRG: the cluster it is for. */
  destinationCluster: `${OWN}/destination-cluster`,
  /** On the DRPlacementControl: where the application was last deployed, and by which action. */
  lastCluster: `${OWN}/last-app-deployment-cluster`,
  lastAction: `${OWN}/last-action`,
  /** On the DRPlacementControl: namespace of the application. */
  appNamespace: `${OWN}/app-namespace`,
  /** On the DRPlacementControl and the VRG: a test failover. */
  testFailover: `${OWN}/test-failover-dryrun`,
  /** On the DRPlacementControl and the VRG: "false" if VolSync's sources need the addresses of their destinations. */
  submariner: `${OWN}/is-submariner-enabled`,
  /** On the DRPlacementControl and the VRG: "true" syncs the volumes as a consistency group. */
  consistencyGroups: `${OWN}/is-cg-enabled`,
  /** On the DRPlacementControl and the VRG: "true" keeps the VolSync claims when the VRG is deleted (P12.5). */
  keepsClaims: `${OWN}/do-not-delete-pvc`,
  /** On the Placement: stops the scheduler from writing its decisions. */
  schedulingDisabled: 'cluster.open-cluster-management.io/experimental-scheduling-disable',
} as const;

/** Annotations that are copied from the DRPlacementControl to the VRG. */
export const VRG_COPIED_ANNOTATIONS = [
  RAMEN_ANNOTATIONS.consistencyGroups,
  RAMEN_ANNOTATIONS.submariner,
  `${OWN}/use-volsync-for-pvc-protection`,
  `${OWN}/enable-diff`,
] as const;

/** Annotations that Drover adds (P1.5). */
export const PLACEMENT_ANNOTATIONS = {
  /** On the DRPlacementControl: the recorded plan, JSON (P4.1). */
  plan: `${GROUP}/plan`,
  /** On the DRPlacementControl: when the steps of that plan started, JSON (P4.5). */
  steps: `${GROUP}/steps`,
  /** On the DRPlacementControl: the claims that the running plan must restore, JSON (P27.5). */
  claims: `${GROUP}/claims`,
  /** On VRGs and PlacementDecisions: `<fence>.<plan>.<write>` (P3.2). */
  token: `${GROUP}/token`,
  /** Set by users: a whole number. Applications with a higher one move first (P11.4). */
  priority: `${GROUP}/priority`,
  /** Set by an Emergency run: the generation whose failover does not wait for a whole copy (P29.2). */
  emergency: `${GROUP}/emergency`,
  /** Set by users: "true" if the application needs no volume, or the names of the claims that it may lose (P18.2). */
  noData: `${GROUP}/no-data`,
  /** Set by users: when the move in the spec was requested (RFC 3339). A new time releases a held one (P9.7). */
  requestedAt: `${GROUP}/requested-at`,
  /** On the DRPlacementControl: the request that may no longer be wanted, JSON (P9.5). */
  staleRequest: `${GROUP}/stale-request`,
  /** On the DRPlacementControl: the copy whose age its primary has confirmed, JSON (P29.8). */
  oldCopy: `${GROUP}/old-copy`,
  /** Manual requests from users. */
  resolve: `${GROUP}/resolve`,
  abandon: `${GROUP}/abandon`,
  /**
   * Written by the admission webhook: the sealed requests and their authors, kept until the workflow has received them.
   */
  requests: `${GROUP}/requests`,
  /** Allows deletion of the object even if its workflow is unreachable (P12.4). */
  forceDelete: `${GROUP}/force-delete`,
  /** On the ManifestWorks of fences, followed by the UID of a DRPlacementControl whose workload may still run (P23.5). */
  writerPrefix: `${GROUP}/writer.`,
  /** Set by users on a DRCluster: the generation that may unfence it without proof that its workloads have stopped. */
  workloadsStopped: `${GROUP}/workloads-stopped`,
  /** On MaintenanceMode ManifestWorks, followed by the UID of a DRPlacementControl that needs the mode (P14.3). */
  claimPrefix: `${GROUP}/claim.`,
} as const;

/** Annotations of a DRPlacementControl that only its workflow writes (P1.5). */
export const RECORDED_ANNOTATIONS: readonly string[] = [
  PLACEMENT_ANNOTATIONS.plan,
  PLACEMENT_ANNOTATIONS.steps,
  PLACEMENT_ANNOTATIONS.claims,
  PLACEMENT_ANNOTATIONS.staleRequest,
  PLACEMENT_ANNOTATIONS.oldCopy,
  ANNOTATIONS.waits,
  RAMEN_ANNOTATIONS.lastAction,
  RAMEN_ANNOTATIONS.lastCluster,
  RAMEN_ANNOTATIONS.appNamespace,
  RAMEN_ANNOTATIONS.testFailover,
];

export const DRPC = { apiVersion: RAMEN_API, kind: 'DRPlacementControl' } as const;

export const MAINTENANCE_MODE_STATES = ['Unknown', 'Error', 'Progressing', 'Completed'] as const;

export const RAMEN_LABELS = {
  /** Includes the object in hub backups. */
  backup: 'cluster.open-cluster-management.io/backup',
  /** On PlacementDecisions: the Placement. */
  placement: 'cluster.open-cluster-management.io/placement',
  /** Excludes the object from hub backups. */
  excludeFromBackup: 'velero.io/exclude-from-backup',
  createdByRamen: 'ramendr.openshift.io/created-by-ramen',
  maintenanceModes: 'ramendr.openshift.io/maintenancemodes',
  /** On VRGs: marks a member of a group that spans applications. */
  globalVgr: 'ramendr.openshift.io/global-vgr',
} as const;

export const RAMEN_FINALIZERS = {
  /** On the DRPlacementControl, and on its Placement. */
  drpc: 'drpc.ramendr.openshift.io/finalizer',
  drCluster: 'drclusters.ramendr.openshift.io/ramen',
  drPolicy: 'drpolicies.ramendr.openshift.io/ramen',
} as const;

/** The Lease that Ramen's hub operator holds (P1.4). */
export const RAMEN_LEASE = 'hub.ramendr.openshift.io';
/** The ConfigMap and key that hold Ramen's configuration (P1.7). */
export const RAMEN_SETTINGS = {
  configMap: 'ramen-hub-operator-config',
  key: 'ramen_manager_config.yaml',
} as const;
/** The S3 profile name of a cluster that has no store. */
export const NO_S3 = 'NoS3';
/** Reason on the decision that retains the workload on the previous primary cluster. */
export const RETAINED_FOR_FAILOVER = 'RetainedForFailover';

/** Names of a DRPlacementControl's hub objects (P1.6). A name may have at most 253 characters (P2.9). */
export const vrgWorkName = (drpc: string, vrgNamespace: string): string => `${drpc}-${vrgNamespace}-vrg-mw`;
export const namespaceWorkName = (drpc: string, vrgNamespace: string): string =>
  `${drpc}-${vrgNamespace}-ns-mw`;
export const recipeWorkName = (drpc: string, vrgNamespace: string): string =>
  `${drpc}-${vrgNamespace}-recipe-mw`;
export const vrgViewName = (drpc: string, vrgNamespace: string): string => `${drpc}-${vrgNamespace}-vrg-mcv`;
/** The Secret with the key of VolSync on the managed clusters (P19.3). */
export const volSyncSecretName = (drpc: string): string => `${drpc}-vs-secret`;
/** Drover uses the first PlacementDecision. */
export const placementDecisionName = (placement: string, n = 1): string => `${placement}-decision-${n}`;
export const maintenanceWorkName = (replicationId: string): string => `${replicationId}-mmode-mw`;
export const maintenanceViewName = (replicationId: string): string => `${replicationId}-mmode-mcv`;
/** Names for a cluster's NetworkFence, whose hub objects are in the namespace of its peer. */
export const networkFenceName = (cluster: string): string => `network-fence-${cluster}`;
export const fenceWorkName = (cluster: string, peer: string): string => `${cluster}-${peer}-nf-mw`;
export const DR_CLUSTER_WORK_NAME = 'ramen-dr-cluster';
/** The key of a VRG in an S3 store. */
export const vrgStoreKey = (vrgNamespace: string, drpc: string): string =>
  `${vrgNamespace}/${drpc}/v1alpha1.VolumeReplicationGroup/a`;

/** Phases of a DRPlacementControl, as Ramen defines them. */
export const DRPC_PHASES = [
  'WaitForUser',
  'Initiating',
  'Deploying',
  'Deployed',
  'FailingOver',
  'FailedOver',
  'Relocating',
  'Relocated',
  'Deleting',
] as const;
/**
 * Conditions of a DRPlacementControl. The order matters, because one of Ramen's printer columns reads the second
 * (P1.2).
 */
export const DRPC_CONDITIONS = ['Available', 'PeerReady', 'Protected', 'Stuck', 'Progressing'] as const;
/** Field manager of the decisions that a workflow writes. */
export const DECISION_MANAGER = 'drover-placement';
