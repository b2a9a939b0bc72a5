import type { ReasonGroup } from './entry.js';

const RETRIED = 'Fix the cause in the message. Drover retries by itself.';
const CHECK_AND_REVERT =
  'Check what the interrupted actions did, then revert the execution or run the plan again.';

export const NOT_PROGRESSING = {
  title: 'A run is not progressing',
  intro:
    'These are reasons of the condition `Progressing=False`, and of Events about a cancel or a deletion.',
  reasons: {
    ActivityFailing: ['An internal step keeps failing.', RETRIED],
    AdmissionNotReady: [
      'No execution starts until the admission webhooks are ready.',
      "Check the bridge's `/readyz` endpoint.",
    ],
    ApiServerRefused: ['The API server rejected a request of the bridge.', RETRIED],
    ApiServerUnavailable: ['The API server is unavailable.', RETRIED],
    AwaitingApproval: ['The run is waiting for approval.', 'An approver must approve or reject it.'],
    BeingReverted: [
      'The deletion waits for a revert that needs this execution.',
      'Wait for the revert, or cancel it.',
    ],
    CancelIgnored: ['The cancel annotation has an unknown value.', 'Set it to `"true"`.'],
    Cancelling: ['The run is stopping its running actions.'],
    DeletionHeld: ['A running revert needs this execution.', 'Wait for the revert, or cancel it.'],
    Holding: [
      'The drill keeps its result for inspection.',
      'Wait for the end of `holdFor`, or request the clean-up.',
    ],
    JournalUnavailable: [
      "The journal's bucket does not answer. The condition Journaled and failed actions have this reason too.",
      'Check the bucket with `drover doctor`.',
    ],
    SiteWasOff: [
      'The condition Journaled: the site was off and cannot read the bucket, so another site may have taken over. The run waits.',
      'Repair the bucket or, if no other site has taken over, run `drover takeover --release-runs`.',
    ],
    NoSiteWorker: [
      'No worker serves the site that an action names.',
      'Start a worker with that `--site`, or cancel the run.',
    ],
    NoWorker: [
      'No worker has accepted a task of the run.',
      'Start a worker for the same Temporal namespace and cluster.',
    ],
    Paused: ['An action failed, and the run is waiting for a decision.', 'Retry, skip or abort.'],
    PausedByUser: ['A user paused the run.', 'Resume or cancel it.'],
    SealKeyUnknown: [
      'The key that seals the run is not in the keyring.',
      'Restore the key, or end the run with `drover cancel --terminate`. A plain cancel needs the key too.',
    ],
    Settling: ['The run was ended from outside, and its last attempts may still be running.'],
    TemporalMismatch: [
      'The run belongs to another Temporal service.',
      'Connect the bridge to the service in `status.temporal`.',
    ],
    TemporalRefused: ['Temporal rejected a request of the bridge.', RETRIED],
    TemporalUnreachable: ['The bridge cannot reach Temporal.', RETRIED],
    WaitingForSurvey: [
      'The run starts once a worker has read both sites of its application.',
      "If this lasts, check that a worker is running, and read the application's Ready condition.",
    ],
    WaitingForTurn: ['Other runs or catch-ups go first.'],
    WorkersBusy: [
      'All worker slots are in use.',
      'Add workers, or raise `--max-activities` or `--max-waits`.',
    ],
    WorkflowTaskFailing: [
      "The worker's code cannot continue this run.",
      'Start a worker of the build that started the run, or set the cancel annotation to `terminate`.',
    ],
  },
} satisfies ReasonGroup;

export const RUN_ENDED = {
  title: 'A run failed or was cancelled',
  intro: 'These reasons appear on an execution, a stage or a workflow.',
  reasons: {
    ActionFailed: ['An action failed.', 'Fix the cause of that action.'],
    Cancelled: ['The run was cancelled.'],
    DrillCleanupFailed: [
      'The drill could not undo all of its changes.',
      'Fix the cause, then revert the drill.',
    ],
    DrillLeftovers: [
      'A drill left changes behind, which blocks further drills.',
      'Revert that drill, or remove its changes yourself and delete it.',
    ],
    DrillTimeout: [
      'The stages of the drill exceeded its time limit.',
      'Find the slow action, or raise `spec.drill.timeout`.',
    ],
    DryRunFailed: [
      'An action that the drill only checked would fail in a real run.',
      'Fix the problems in `status.preflight`.',
    ],
    FinallyFailed: [
      'A `finally` stage failed after the other stages had succeeded.',
      'Fix the cause, then continue with `--force`.',
    ],
    Interrupted: ['The run ended before this step did.'],
    NothingExecuted: [
      'No action succeeded, and none was skipped on purpose.',
      'Check the reasons of the skipped actions.',
    ],
    Preempted: ['Another run took over: a real run from a drill, or an Emergency run with `spec.preempt`.'],
    PreflightFailed: [
      'The check of the actions did not finish.',
      "Check the message and the worker's log, then try again.",
    ],
    PreviewProblems: [
      'The preview found actions that would fail.',
      'Fix the problems in `status.preflight`.',
    ],
    RecoveryUndone: [
      'A workload that the run started is at zero, one that it stopped runs, an object that it created is lost, or a Subscription is not deployed. The condition EffectsHold has this reason too.',
      'Remove the cause, usually GitOps, then continue the failed run with `--repeat`, or run an Executed plan again. If it is intended, set `resource.readBack: false`.',
    ],
    Refused: [
      'The check before the first write found a plan that is not ready, a step that needs consent, or an entry of `accept` that matches nothing.',
      'Remove the cause, or run the plan again with the `--accept` entries that the message lists.',
    ],
    JournalGap: [
      'Its site was lost, and the journal may lack its last actions.',
      'Check their targets, then continue or revert it.',
    ],
    RunLost: ['Temporal has lost the run.', CHECK_AND_REVERT],
    RunTerminated: ['The Temporal workflow of the run was terminated.', CHECK_AND_REVERT],
    SiteLost: [
      'Its site was lost, and the journal has every action that had started.',
      'Continue or revert it.',
    ],
    StageFailed: ['A stage failed.'],
    StageTerminated: ['The Temporal workflow of a stage was terminated.', CHECK_AND_REVERT],
    TakenOver: ['Another site has taken over.', 'Continue or revert it there.'],
    WorkflowFailed: ['A workflow of the stage failed.'],
  },
} satisfies ReasonGroup;

export const SKIPS = {
  title: 'A step was skipped',
  intro: 'These reasons appear on a stage, a workflow or an action whose phase is Skipped.',
  reasons: {
    DependencyFailed: ['A step that this one depends on failed.'],
    DryRun: ['The drill or preview only checked the action.'],
    FailFast: ['Another step failed, which stopped this one.'],
    NoDelete: ['The action has nothing to remove in mode Delete.'],
    NoItems: ['The list of `forEach` is empty.'],
    NotDelivered: [
      'A notification could not be delivered. The run was not affected.',
      'Check the receiver and its credentials.',
    ],
    OtherMode: ['The hook or the action belongs to another mode.'],
    PassedOver: [
      'A run whose site was lost had gone past the action, which a user may have skipped.',
      'Continue with `--skip` or `--repeat`.',
    ],
    PlanStopped: ['The plan stopped at an earlier failure.'],
    SkippedByUser: [
      'A user skipped the action. In `FullyReverted`: only what the user or `onConflict` skipped remains.',
    ],
    Elapsed: ['A Wait for a duration has ended. That alone shows no recovery.'],
    SkippedInDrill: ['The plan excludes the action from drills.'],
    ToleratedInEmergency: [
      'The action failed, and the plan tolerates that in an emergency.',
      'Check whether its work must be done later.',
    ],
    UndoNone: [
      'A Terraform action without `undo` stays in effect.',
      'Set `undo` to `Destroy`, or to `None` if it needs no undo.',
    ],
    WhenFalse: ['The `when` condition is false.'],
  },
} satisfies ReasonGroup;
