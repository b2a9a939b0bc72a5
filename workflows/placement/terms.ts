/** Words that steps, checks and what a placement knows share. */

/** Which cluster of a plan: `old` is the one that is not the target. */
export type Role = 'home' | 'target' | 'old';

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
  | 'RestorePending'
  | 'StoreUnknown'
  | 'Forbidden'
  | 'Superseded'
  | 'TwoPrimaries';

export type { SequenceName } from '../../api/placement/recorded-plan.js';
