/** Names, annotations and words of the kinds of placements: the original's, and what Drover adds (P1). No schema: workflows read it too. */
import { GROUP } from '../core/group.js';

/** API group of the original's kinds. */
export const RAMEN_GROUP = 'ramendr.openshift.io';
/** `apiVersion` of the original's kinds. */
export const RAMEN_API = `${RAMEN_GROUP}/v1alpha1`;
/** `apiVersion`s of the hub's kinds. */
export const OCM_APIS = {
  work: 'work.open-cluster-management.io/v1',
  view: 'view.open-cluster-management.io/v1beta1',
  placement: 'cluster.open-cluster-management.io/v1beta1',
  cluster: 'cluster.open-cluster-management.io/v1',
} as const;

const OWN = 'drplacementcontrol.ramendr.openshift.io';

/** Annotations of the original. */
export const RAMEN_ANNOTATIONS = {
  /** On ManifestWorks, views and Placements: whose they are. Key of wakes. */
  drpcName: `${OWN}/drpc-name`,
  drpcNamespace: `${OWN}/drpc-namespace`,
  /** On the VRG: uid of its DRPlacementControl. */
  drpcUid: `${OWN}/drpc-uid`,
  /** On the VRG: the cluster it is for. */
  destinationCluster: `${OWN}/destination-cluster`,
  /** On the DRPlacementControl: where the application was deployed last, and by which action. */
  lastCluster: `${OWN}/last-app-deployment-cluster`,
  lastAction: `${OWN}/last-action`,
  /** On the DRPlacementControl: namespace of the application. */
  appNamespace: `${OWN}/app-namespace`,
  /** On the DRPlacementControl and the VRG: a test failover. */
  testFailover: `${OWN}/test-failover-dryrun`,
  /** On the Placement: its decisions are not the scheduler's. */
  schedulingDisabled: 'cluster.open-cluster-management.io/experimental-scheduling-disable',
} as const;

/** Annotations that are copied from the DRPlacementControl to the VRG. */
export const COPIED_ANNOTATIONS = [
  `${OWN}/is-cg-enabled`,
  `${OWN}/is-submariner-enabled`,
  `${OWN}/use-volsync-for-pvc-protection`,
  `${OWN}/enable-diff`,
] as const;

/** Annotations that Drover adds (P1.5). */
export const PLACEMENT_ANNOTATIONS = {
  /** On the DRPlacementControl: the recorded plan, JSON (P4.1). */
  plan: `${GROUP}/plan`,
  /** On VRGs and PlacementDecisions: `<fence>.<plan>.<write>` (P3.2). */
  token: `${GROUP}/token`,
  /** Requests of people. */
  resolve: `${GROUP}/resolve`,
  abandon: `${GROUP}/abandon`,
  /** By admission: those requests with who made them, sealed, until the workflow has them. */
  requests: `${GROUP}/requests`,
  /** Lets the object go although its workflow cannot be reached (P12.4). */
  forceDelete: `${GROUP}/force-delete`,
  /** On MaintenanceMode ManifestWorks, followed by the uid of a DRPlacementControl: it needs the mode (P14.3). */
  claimPrefix: `${GROUP}/claim.`,
} as const;

/** Annotations of a DRPlacementControl that only its workflow writes (P1.5). */
export const RECORDED_ANNOTATIONS: readonly string[] = [
  PLACEMENT_ANNOTATIONS.plan,
  RAMEN_ANNOTATIONS.lastAction,
  RAMEN_ANNOTATIONS.lastCluster,
  RAMEN_ANNOTATIONS.appNamespace,
  RAMEN_ANNOTATIONS.testFailover,
];

/** The kind that protects an application. */
export const DRPC = { apiVersion: RAMEN_API, kind: 'DRPlacementControl' } as const;

/** States of a MaintenanceMode. */
export const MODE_STATES = ['Unknown', 'Error', 'Progressing', 'Completed'] as const;

/** Labels of the original. */
export const RAMEN_LABELS = {
  /** Hub backups take what has it. */
  backup: 'cluster.open-cluster-management.io/backup',
  /** On PlacementDecisions: the Placement. */
  placement: 'cluster.open-cluster-management.io/placement',
  /** Hub backups leave out what has it. */
  excludeFromBackup: 'velero.io/exclude-from-backup',
  createdByRamen: 'ramendr.openshift.io/created-by-ramen',
  maintenanceModes: 'ramendr.openshift.io/maintenancemodes',
  /** On VRGs: in a group that spans applications. */
  globalVgr: 'ramendr.openshift.io/global-vgr',
} as const;

/** Finalizers of the original. */
export const RAMEN_FINALIZERS = {
  /** On the DRPlacementControl, and on its Placement. */
  drpc: 'drpc.ramendr.openshift.io/finalizer',
  drCluster: 'drclusters.ramendr.openshift.io/ramen',
  drPolicy: 'drpolicies.ramendr.openshift.io/ramen',
} as const;

/** Lease that the original's hub operator holds (P1.4). */
export const RAMEN_LEASE = 'hub.ramendr.openshift.io';
/** ConfigMap of the original's settings, and the key in it (P1.7). */
export const RAMEN_SETTINGS = {
  configMap: 'ramen-hub-operator-config',
  key: 'ramen_manager_config.yaml',
} as const;
/** Profile of a cluster that stores nothing. */
export const NO_S3 = 'NoS3';
/** Reason of the decision that keeps the old home's copy. */
export const RETAINED = 'RetainedForFailover';

/** Names of hub objects of a DRPlacementControl (P1.6). Upper bound of a name: 253 characters (P2.9). */
export const workName = (drpc: string, vrgNamespace: string): string => `${drpc}-${vrgNamespace}-vrg-mw`;
export const namespaceWorkName = (drpc: string, vrgNamespace: string): string =>
  `${drpc}-${vrgNamespace}-ns-mw`;
export const viewName = (drpc: string, vrgNamespace: string): string => `${drpc}-${vrgNamespace}-vrg-mcv`;
/** Of a PlacementDecision; Drover uses the first. */
export const decisionName = (placement: string, n = 1): string => `${placement}-decision-${n}`;
/** Of a MaintenanceMode, by the replicationID. */
export const maintenanceWorkName = (replicationId: string): string => `${replicationId}-mmode-mw`;
export const maintenanceViewName = (replicationId: string): string => `${replicationId}-mmode-mcv`;
/** Of a NetworkFence of a cluster, which stands in the namespace of its peer. */
export const fenceName = (cluster: string): string => `network-fence-${cluster}`;
export const fenceWorkName = (cluster: string, peer: string): string => `${cluster}-${peer}-nf-mw`;
export const fenceViewName = (cluster: string): string => `network-fence-${cluster}-nf-mcv`;
/** ManifestWork of a DRCluster. */
export const CLUSTER_WORK = 'ramen-dr-cluster';
/** Key of a VRG in a store. */
export const storeKey = (vrgNamespace: string, drpc: string): string =>
  `${vrgNamespace}/${drpc}/v1alpha1.VolumeReplicationGroup/a`;

/** Phases of a DRPlacementControl, in the original's words. */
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
export type DrpcPhase = (typeof DRPC_PHASES)[number];

/** Progressions of a DRPlacementControl, in the original's words. */
export const DRPC_PROGRESSIONS = [
  'Completed',
  'CreatingMW',
  'UpdatingPlRule',
  'WaitForReadiness',
  'CleanupReadiness',
  'Cleaning Up',
  'WaitOnUserToCleanUp',
  'CheckingFailoverPrerequisites',
  'FailingOverToCluster',
  'WaitForFencing',
  'WaitForStorageMaintenanceActivation',
  'PreparingFinalSync',
  'ClearingPlacement',
  'RunningFinalSync',
  'FinalSyncComplete',
  'EnsuringVolumesAreSecondary',
  'WaitOnGlobalAction',
  'WaitingForResourceRestore',
  'UpdatedPlacement',
  'EnsuringVolSyncSetup',
  'SettingUpVolSyncDest',
  'Deleting',
  'Deleted',
  'Paused',
  'TestingFailover',
] as const;
export type DrpcProgression = (typeof DRPC_PROGRESSIONS)[number];

/** Conditions of a DRPlacementControl, in their order: a column of the original reads the second (P1.2). */
export const DRPC_CONDITIONS = ['Available', 'PeerReady', 'Protected', 'Stuck', 'Progressing'] as const;
export type DrpcCondition = (typeof DRPC_CONDITIONS)[number];

/** Field manager of the decisions that a workflow writes. */
export const DECISION_MANAGER = 'drover-placement';
