import type { ReasonGroup } from './entry.js';

const AGAIN = 'Create a new execution.';

export const NOT_STARTED = {
  title: 'An execution did not start',
  intro: 'Admission rejects the execution with these reasons, or it fails before any action runs.',
  reasons: {
    AbandonedByPreviousController: [
      'The previous controller left this execution unfinished.',
      'Check what its actions did, then create a new execution.',
    ],
    AccountChanged: [
      "The plan's ServiceAccount changed after the request was authorized.",
      'Check the plan, then create a new execution.',
    ],
    AlarmResolved: ['The alert stopped firing before the proposal was approved.'],
    AlreadyAtSite: [
      'The application already runs at the destination of this plan, and not at its other site.',
      'Run the plan for the other direction, if you meant that.',
    ],
    AlreadyContinued: [
      'A later execution has continued this one.',
      'Continue or revert the last execution of the chain.',
    ],
    DecisionNeeded: [
      'An action to continue has taken effect, or may have, or another client has undone an earlier write.',
      'Check its target, then continue with `--repeat` or `--skip`.',
    ],
    DrillNotFenced: [
      'The plan of a drill has no fence, a nested plan is not run as a drill, or the reverted run was real.',
      'Add `spec.drill` to the plan, and remove `runMode` from its Plan actions or the Revert.',
    ],
    DrillTargetNotAllowed: [
      'A target of the drill is not marked as safe for drills.',
      'Ask an administrator to label it `dr.bkbcs.tencent.com/drill-target: allowed`.',
    ],
    FinallyHasRun: [
      'A `finally` stage may have ended what the remaining steps rely on.',
      'Continue with `--repeat` of the action that began it, or with `--force`.',
    ],
    HasMistakes: [
      'The plan, one of its workflows or a nested plan has something that cannot be meant.',
      "Correct what the plan's Ready condition reports. An Emergency run starts anyway.",
    ],
    InvalidField: ['A field has a value that is not allowed.', 'Correct the field that the message names.'],
    InvalidParameter: [
      'A parameter has a value that does not match its type.',
      'Pass a value of the declared type.',
    ],
    InvalidServiceAccount: [
      'The ServiceAccount name is not valid.',
      "Correct the plan's `serviceAccountName`.",
    ],
    InvalidSpec: ['The spec is not valid.', 'Correct the field that the message names.'],
    MayHaveRolledBack: [
      'A lost run may have undone actions that its status shows as done.',
      'Check their targets, then continue with `--force`.',
    ],
    MissingParameter: [
      'A required parameter has no value.',
      'Set it in the plan, or pass it with `-p NAME=VALUE`.',
    ],
    ModeNotSet: [
      'The execution sets no mode, and the plan has an action that is meant only for Delete or Rollback.',
      'Pass `--mode Install`, or the mode that you mean.',
    ],
    UnknownParameter: [
      'The request sets a parameter that the plan and its workflows neither declare nor use.',
      'Correct its name, or remove it.',
    ],
    NotContinuable: [
      'The execution succeeded and owes no step, is no real run, or has been undone in part.',
      'Revert it if necessary, then run the plan again.',
    ],
    OutputsLost: [
      'An action reads an output that was too large to keep in status.',
      'Continue with `--repeat` of its source, or `--skip` of the action.',
    ],
    NameReused: [
      'An execution with this name has run before, so a tool may have recreated it.',
      'Use a new name to run the plan again.',
    ],
    NoServiceAccount: [
      'The plan has no ServiceAccount for its actions.',
      'Set `spec.serviceAccountName`, or start the bridge with `--default-service-account`.',
    ],
    NotAdmitted: [
      'The admission webhook did not verify who wrote this object.',
      'Check that the webhooks are running, then create the object again.',
    ],
    NotAuthorized: ['The user lacks a permission.', 'Grant the RBAC verb that the message names.'],
    PlanBusy: [
      'Another execution holds the lock of the plan, or runs the plan for the other direction.',
      'Wait for that execution or cancel it, then create a new one. An Emergency run can take the plan with `--preempt`.',
    ],
    PreemptionRefused: [
      'The run that holds the plan has just preempted another, or cannot be stopped.',
      'Follow the message. Nothing was changed.',
    ],
    PlanChanged: [
      'The plan, its workflows or a nested plan changed after approval was requested.',
      'Review the change, then run or propose the plan again.',
    ],
    PlanExecuted: [
      'The plan has been executed and not reverted.',
      'Revert that execution, run a plan that `spec.reversedBy` names, or set `rerun: Allowed` to run the plan again.',
    ],
    PlanInvalid: ['The plan is not valid.', "Correct what the plan's Ready condition reports."],
    PlanNotFound: ['The plan does not exist in this namespace.', 'Create the plan, or correct `planRef`.'],
    PlanNotObserved: [
      'The bridge has not validated the newest version of the plan.',
      "Check the plan's status and the bridge's log.",
    ],
    PlanNotReady: [
      'A step is sure to fail, a workload is not covered, or the data is older than the RPO.',
      'Fix the cause, or accept the entries in `status.unaccepted`. Emergency runs are never refused for this.',
    ],
    PlanTooLarge: ['The plan exceeds a size limit.', 'Split it into nested plans.'],
    PreviewBusy: ['The plan already has three running previews.', 'Wait for one of them to end.'],
    RequestedAhead: [
      'The request time is more than five minutes in the future.',
      'Correct `spec.requestedAt` or the clock that produced it.',
    ],
    RequestTooOld: [
      'The request time is missing or too old.',
      'Create a new execution with the current time in `spec.requestedAt`.',
    ],
    RestoredCopy: [
      'The object is a copy from a backup or another cluster, and Drover does not act on copies.',
      'Create a new execution, or remove the restore label from a trigger.',
    ],
    SnapshotTooLarge: [
      'The plan with its workflows and parameters exceeds 8 MiB.',
      'Move large manifests out of the workflows, or split the plan.',
    ],
    Standby: ['This installation is a standby.', 'Use the active site, or run `drover takeover`.'],
    StartDeadlineExceeded: ['The run could not start within its start deadline.', AGAIN],
    TakeoverUnfinished: [
      'A takeover has not yet restored the execution to revert or continue.',
      'Wait for `drover takeover`, or run it again.',
    ],
    UndefinedOutput: [
      'An action reads an output that no earlier action provides.',
      'Correct the placeholder or the order of the actions.',
    ],
    UndefinedParameter: [
      'A placeholder names a parameter that has no value.',
      'Declare the parameter, or correct the placeholder.',
    ],
    UnsupportedField: [
      'The spec uses a field that Drover cannot honor.',
      'Remove the field that the message names.',
    ],
    ValueAmbiguous: [
      'Several objects match the `valueFrom` of a parameter.',
      'Narrow its `labelSelector`, or change `select`.',
    ],
    ValueForbidden: [
      "The plan's ServiceAccount may not read the object of a `valueFrom`.",
      'Grant it `get` or `list` on that object.',
    ],
    ValueInvalid: [
      'The `valueFrom` of a parameter does not yield a single value.',
      'Correct its `jsonPath`.',
    ],
    ValueNotFound: [
      'The object or field of a `valueFrom` does not exist.',
      'Create it, or pass the parameter with `-p NAME=VALUE`.',
    ],
    WorkflowIdTaken: [
      'A Temporal workflow with the ID of this run exists, and no bridge started it.',
      'Check who may start workflows in the Temporal namespace, then create a new execution.',
    ],
    WorkflowInvalid: [
      'A workflow of the plan is not valid.',
      "Correct what the workflow's Ready condition reports.",
    ],
    WorkflowNotFound: ['A workflow of the plan does not exist.', 'Create it, or correct `workflowRef`.'],
  },
} satisfies ReasonGroup;

export const REVERTS = {
  title: 'A revert did not start or finish',
  intro:
    'These reasons appear on a Revert, on its steps, and in the conditions FullyReverted and RolledBack.',
  reasons: {
    AlreadyReversed: [
      'A failback has ended the effects of the execution, so its plan needs no revert to run again.',
      'To restore its prior state anyway, set `spec.force`.',
    ],
    AlreadyReverted: ['The execution has already been reverted.'],
    AlreadyUndone: ['An earlier revert or rollback has undone the action.'],
    ConflictSkipped: [
      'An object changed after the run, so it was not restored.',
      'Revert again with `overwriteActions`, or restore the object yourself.',
    ],
    ExecutionGone: ['An execution that the action needs has been deleted.', 'Undo its changes by hand.'],
    NoEffect: ['The action changed nothing, so it needs no undo.'],
    InUseByRealRun: [
      'The revert of a drill would undo what a real run has in effect.',
      'Revert the real run first, or leave those actions out with `--skip`.',
    ],
    InOtherCluster: [
      'The action changed objects in the cluster where Drover ran before a takeover or a restore.',
      'Revert again after moving back. If that cluster is gone, revert with `--skip`.',
    ],
    LeftInUse: [
      'An object was not deleted, because it has data, or edits or objects of others.',
      'If they are not needed, revert again and accept the entries in `outputs.unaccepted`.',
    ],
    LeftToAttempt: [
      'An earlier attempt has done the same, and its revert undoes it in the right order.',
      'If the revert stops before that attempt, revert again.',
    ],
    LeftInOtherCluster: [
      'The action was repeated in another cluster, and its earlier objects remain.',
      'Restore them by hand in the cluster that the message names.',
    ],
    MayHaveRun: [
      'A restored or lost run may have taken this step after its last known status.',
      'Check its target. To run its undo anyway, revert with `--undo-unknown`.',
    ],
    NoRollback: [
      'The action has no undo, so its effect remains, and the steps before it are not undone.',
      'Undo it by hand, and revert with the `--accept` entry that the message lists. Add a `rollback` to the action, or `accept: [NoRollback]`.',
    ],
    NoSnapshot: ['The execution has no record of what it ran.', 'Undo its changes yourself.'],
    NotExecuted: ['The action never ran, so it needs no undo.'],
    NotFullyReverted: [
      'Some changes of the execution were not undone.',
      'Check the actions that the message lists.',
    ],
    NothingToUndo: ['There are no changes to undo.'],
    NotNewest: [
      'A later execution of the plan builds on this one.',
      'Revert the later execution first, or set `spec.force`.',
    ],
    PartlyRestored: [
      'A deleted object did not come back whole, such as a Namespace without its contents or a claim without its volume.',
      'Restore the part that the message names.',
    ],
    PriorStateForged: [
      'The saved state from before the action has no valid seal.',
      'Check who can write Secrets in the namespace, then restore the object yourself.',
    ],
    PriorStateMissing: [
      'The saved state from before the action is gone.',
      'Restore the object yourself, and revert again with `skipActions`.',
    ],
    RollbackIncomplete: [
      'The automatic rollback did not undo everything.',
      'Fix the cause in the message, then revert the execution.',
    ],
    RolledBack: ['The run failed, and its changes were undone automatically.'],
    RunGone: ['The TerraformRun of the action has been deleted.', 'Check its workspace.'],
    SnapshotUnreadable: [
      'The snapshot of the run is gone, was modified, or is from a newer release.',
      "Restore its ControllerRevision from a backup, use that release, or undo the run's changes yourself.",
    ],
    StillRunning: [
      'A Stop or an undo has stopped a workload, and its pods did not end in time.',
      'Continue or revert again when they have stopped. If you know that they cannot write, revert with `--skip`.',
    ],
    OtherPod: [
      'A rollback has succeeded, but not in every pod that its action changed.',
      'Check the pods that the message names. Set `exec.pod.reselect` to say which pods the rollback needs.',
    ],
    WorkNotUndone: [
      'A Job, or a request such as a Velero Restore, was deleted without a rollback, which does not reverse what it did. Or a command was never seen to end.',
      'Undo its work yourself. Add a `rollback` to the action, or `accept: [NoRollback]` if it needs no undo.',
    ],
    Superseded: [
      'Another request has changed the placement since this action.',
      'Check the placement, and move it yourself if needed.',
    ],
    TargetGivenUp: [
      "The run went on without a target that is not known to be back, or a Failover's applications cannot return yet. Its revert could leave no site that serves clients.",
      'Revert when the target is back, or with the `--accept` entry that the message lists.',
    ],
    TargetBeingDeleted: ['The execution to revert is being deleted.', 'Undo its changes yourself.'],
    TargetNotAnExecute: [
      'Only an Execute can be reverted.',
      'Name the original execution in `revertExecutionRef`.',
    ],
    TargetNotFinished: [
      'The execution to revert has not ended.',
      'Wait for it or cancel it, then revert it.',
    ],
    TargetNotFound: ['The execution to revert does not exist.', 'Correct `revertExecutionRef`.'],
    TargetOfAnotherPlan: ['The execution to revert belongs to another plan.', 'Correct `planRef`.'],
    UndoFailed: [
      'An undo step failed, and the later ones did not run.',
      'Fix the cause, then revert the same execution again.',
    ],
    UndoStopped: ['The revert stopped before it reached the action.', 'Revert the same execution again.'],
  },
} satisfies ReasonGroup;
