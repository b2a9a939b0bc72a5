/** Types shared by steps, checks and placement state. */

/** A cluster's role in a plan: `home` is the source, and `old` is whichever cluster is not the target. */
export type PlanClusterRole = 'home' | 'target' | 'old';

/** Reasons of `Stuck` (P11.2). */
export type StuckReason =
  | 'ClusterUnreachable'
  | 'WorkNotApplied'
  | 'WorkConflict'
  | 'TargetNotSecondary'
  | 'NotFenced'
  | 'MaintenanceModePending'
  | 'StorageIdentifiersUnknown'
  | 'FinalSyncPending'
  | 'VolumesInUse'
  | 'DataNotProtected'
  | 'NoClaimsProtected'
  | 'CopyIncomplete'
  | 'CopyOld'
  | 'SourceStillPrimary'
  | 'SourceRecovered'
  | 'RestorePending'
  | 'ClaimsNotStored'
  | 'ClaimsMissing'
  | 'SnapshotMissing'
  | 'SyncStopped'
  | 'PeerCopyFailed'
  | 'StoreUnknown'
  | 'Forbidden'
  | 'Rejected'
  | 'ActivityFailing'
  | 'Superseded'
  | 'TwoPrimaries';

export type { PlacementSequenceName } from '../../api/placement/recorded-plan.js';
