import type { WarningEntries } from './entry.js';

export const PLACEMENT_WARNINGS = {
  SpecNotAccepted: [
    'Harmless',
    'Admission finds a problem that another object can fix.',
    'The placement does not act on the spec until then, and its status says why.',
  ],
  PreferredClusterIgnored: [
    'Harmless',
    '`spec.preferredCluster` changes without an action.',
    'The application stays where it is, and the status shows that cluster.',
  ],
  ClusterReplicasIgnored: [
    'Harmless',
    'The `clusterReplicas` of a PlacementRule is not 1.',
    'The application runs on one cluster.',
  ],
  NetworkMappingIgnored: [
    'WrongResult',
    'The DRPolicy of a deployed application has `networkMappingRef`.',
    'After a failover, virtual machines keep the static addresses of the other site. A relocation is refused.',
  ],
  ManagedAnnotation: [
    'Harmless',
    'An edit changes an annotation that Drover manages.',
    'The annotation keeps its value.',
  ],
  DecisionEdited: [
    'Requested',
    'A user edits the decisions of a protected application, after allowing that with an annotation.',
    'Drover restores the decisions. Until then, a cluster that has left them can lose the application and its volumes.',
  ],
  InvalidPriority: [
    'Harmless',
    'The priority annotation is not a whole number.',
    'The application moves with priority 0.',
  ],
  SourceAvailable: [
    'Requested',
    'A failover leaves a cluster that is still available or primary, on a new request.',
    'Writes since the last sync are lost, which a relocation would have kept. A request that has waited, or that an apply repeats, is held.',
  ],
  CopyOld: [
    'Requested',
    'A failover goes to a copy that is older than three sync intervals.',
    'It waits while the source is healthy. Otherwise the newer data on the source is kept until a user accepts the loss.',
  ],
  CopyIncomplete: [
    'Requested',
    'A failover goes to a copy that has not completed a sync.',
    'The whole copy on the source is kept until a user accepts the loss.',
  ],
  CopyUnknown: [
    'Harmless',
    'The primary does not report the age of the copy.',
    'A failover uses the copy as it is. The prompt shows the last known sync.',
  ],
  WithoutData: [
    'Requested',
    'A failover moves an application whose `spec.pvcSelector` selects no claim.',
    'It waits while the source is healthy. Otherwise the source keeps its volumes, and the command or action fails, unless the loss is accepted or the run is an Emergency.',
  ],
  MoveWaits: [
    'Harmless',
    'A cluster or the copy is not ready for a move, or a move would delete a claim that is not protected.',
    'The move waits before the step concerned, and its status says why.',
  ],
  LossAccepted: [
    'Requested',
    'A user accepts a loss, or skips the wait for claims that the target cannot restore.',
    'Those claims start empty, and an incomplete copy replaces the whole one.',
  ],
  ClaimsNotRestored: [
    'Requested',
    'A user has skipped the wait for claims that the target cannot restore, or has accepted their loss.',
    'The application runs with empty or incomplete volumes. PersistentVolumes that stay in an S3 store can fail the next restore.',
  ],
  ClaimsNotChecked: [
    'LostData',
    'There is no record of the claims that the source protected.',
    'The move succeeds even if the target lacks a volume.',
  ],
  TestPromoted: [
    'Requested',
    'A user promotes a test copy.',
    'The data that the primary has written since the test began is lost.',
  ],
  PauseReleased: [
    'Requested',
    'A user retries a paused placement.',
    'A failover in its spec starts, and loses the writes since the last sync.',
  ],
  StepSkipped: [
    'Requested',
    'A user skips a step.',
    'The move goes on without the proof that the step waits for. A test copy that the step kept is discarded.',
  ],
  Abandoned: [
    'Requested',
    'A user abandons a plan or a cluster.',
    'The application can run on both clusters or on neither, until the cluster returns and is cleaned up.',
  ],
  AbandonsOnlyCopy: [
    'Requested',
    'The cluster to abandon is the silent primary of a deleted placement, or has the only whole copy in a failover that release 0.4.0 began.',
    'The request is refused. With `--accept-loss`, the last copy is deleted or overwritten.',
  ],
  WorkflowReplaced: [
    'Requested',
    'A user has a new workflow adopt a placement.',
    'The workflow in the other Temporal can no longer write.',
  ],
  PlanIgnored: [
    'Harmless',
    'The recorded plan is not valid for this placement.',
    'Drover takes the state from the clusters, and pauses if they are ambiguous.',
  ],
  HubPutBack: [
    'Harmless',
    'The hub was rolled back to an earlier state.',
    'A new workflow reads both clusters before it writes.',
  ],
  VrgWithoutWork: [
    'LostData',
    'The hub refuses a ManifestWork for an adopted VolumeReplicationGroup.',
    'Drover keeps trying. After its grace period, an hour by default, the work agent deletes the group, which can delete its volumes.',
  ],
  VrgsLeft: [
    'Harmless',
    'A placement is deleted while its application is stopped.',
    'Its VolumeReplicationGroups and volumes stay until a user removes them.',
  ],
  DRPCDriftRepaired: [
    'Harmless',
    'Another client changed an object that Drover manages.',
    'Drover restores it, and repeats a repair that fails.',
  ],
} satisfies WarningEntries;
