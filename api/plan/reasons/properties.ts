/**
 * What the reasons of the catalog mean to code. A new one in these groups does not compile until it has a row here, and an
 * unknown one has no property. Workflow code imports this file, so it loads none of the catalog's texts.
 */
import type { ReasonOf } from './entry.js';
import type { RUN_ENDED, SKIPS } from './run.js';

/**
 * How far the status of a run that has ended can be trusted:
 * - `Reported`: the run has reported its own end
 * - `Terminated`: its actions were settled afterwards, but a rollback does not show
 * - `Journaled`: it was lost, and every action that had started is known
 * - `Outdated`: it was lost, and may have gone on
 * - `Incomplete`: likewise, and the executions that it has created since may be missing
 */
type EndRecord = 'Reported' | 'Terminated' | 'Journaled' | 'Outdated' | 'Incomplete';

const ENDS = {
  ActionFailed: 'Reported',
  Cancelled: 'Reported',
  Completed: 'Reported',
  DecisionNeeded: 'Reported',
  DrillCleanupFailed: 'Reported',
  DrillLeftovers: 'Reported',
  DrillTimeout: 'Reported',
  DryRunFailed: 'Reported',
  FinallyFailed: 'Reported',
  Interrupted: 'Reported',
  JournalGap: 'Incomplete',
  NothingExecuted: 'Reported',
  Preempted: 'Reported',
  PreflightFailed: 'Reported',
  PreviewProblems: 'Reported',
  RecoveryUndone: 'Reported',
  Refused: 'Reported',
  RestoredCopy: 'Incomplete',
  Reverted: 'Reported',
  RunLost: 'Outdated',
  RunTerminated: 'Terminated',
  SiteLost: 'Journaled',
  StageFailed: 'Reported',
  StageTerminated: 'Reported',
  StartDeadlineExceeded: 'Reported',
  TakenOver: 'Outdated',
  UndoFailed: 'Reported',
  WorkflowFailed: 'Reported',
} satisfies Record<ReasonOf<typeof RUN_ENDED>, EndRecord> & Record<string, EndRecord>;

/** A run can end only with a reason that is classified. */
export type EndReason = keyof typeof ENDS;

const SKIP_CAUSES: Record<ReasonOf<typeof SKIPS>, 'Intended' | 'Blocked' | 'Other'> = {
  DependencyFailed: 'Blocked',
  DryRun: 'Intended',
  Elapsed: 'Other',
  FailFast: 'Blocked',
  NoDelete: 'Intended',
  NoItems: 'Intended',
  NotDelivered: 'Intended',
  OtherMode: 'Intended',
  PassedOver: 'Other',
  PlanStopped: 'Other',
  SkippedByUser: 'Intended',
  SkippedInDrill: 'Intended',
  ToleratedInEmergency: 'Intended',
  UndoNone: 'Other',
  WhenFalse: 'Intended',
};

const isOneOf =
  <Value extends string>(table: Record<string, Value>, ...values: NoInfer<Value>[]) =>
  (reason: string | undefined): boolean =>
    values.some((value) => table[reason ?? ''] === value);

export const wasLost = isOneOf(ENDS, 'Journaled', 'Outdated', 'Incomplete');
export const hasUnknownEnd = isOneOf(ENDS, 'Outdated', 'Incomplete');
export const mayLackLaterRuns = isOneOf(ENDS, 'Incomplete');
export const mayHideRollback = isOneOf(ENDS, 'Terminated', 'Outdated', 'Incomplete');

/** The item's dependents still run (S4.10). */
export const isIntentionalSkip = isOneOf(SKIP_CAUSES, 'Intended');
/** A retry of the failure runs the item too. */
export const isBlockedByFailure = isOneOf(SKIP_CAUSES, 'Blocked');

/** The reason of a start or an action that needs `--repeat` or `--skip`. */
export const DECISION_NEEDED = 'DecisionNeeded';

/** The reason of a run whose targets no longer have what it recovered, and of its condition `EffectsHold`. */
export const RECOVERY_UNDONE = 'RecoveryUndone';

/** The reason of an action that a lost run went past without a record of why (S10.6). */
export const PASSED_OVER = 'PassedOver';

/** The reason of an action whose failure an Emergency run has gone past. */
export const TOLERATED = 'ToleratedInEmergency';

/** Reasons that mean an item was interrupted and did not fail on its own. */
const INTERRUPTIONS = new Set(['Cancelled', 'FailFast', 'StageFailed']);

/** Whether an item was interrupted or prevented from starting. */
export const isInterrupted = ({ reason }: { reason?: string | undefined }): boolean =>
  INTERRUPTIONS.has(reason ?? '');
