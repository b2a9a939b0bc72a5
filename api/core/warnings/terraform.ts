import type { WarningEntries } from './entry.js';

export const TERRAFORM_WARNINGS = {
  NeverMatches: [
    'WrongResult',
    'A pattern in `spec.vcs.paths` can match no file.',
    'Commits that the pattern was meant for start no run, so the infrastructure falls behind the repository.',
  ],
  FilesOmitted: [
    'Harmless',
    'Files of the repository were left out of a run.',
    'A run fails if its configuration names a file that Git LFS lacks. A risky plan waits for `--ack FilesOmitted`.',
  ],
  LastAppliedConfiguration: [
    'Harmless',
    'The source does not answer, so a recovery plans the configuration of the last apply.',
    'Later commits are not applied. A plan that destroys anything waits for approval.',
  ],
  UndeclaredVariable: [
    'WrongResult',
    'A run or its workspace sets a variable that the configuration does not declare.',
    'Most runs are refused. An Emergency run, an undo and a destroy go on with the default of the variable that was meant.',
  ],
  DestroysResource: [
    'Harmless',
    'The plan of an action destroys a resource that the action neither created nor names.',
    'Nothing is destroyed: an Emergency run leaves that change pending, and a plan-only run applies nothing.',
  ],
  PlanLost: [
    'Harmless',
    'A runner was lost while it planned.',
    'Nothing was applied. The run plans again, and fails after repeated losses.',
  ],
  OtherWorkdir: [
    'Harmless',
    'A speculative plan cannot use the usual directory of its workspace.',
    'The plan can show changes of absolute paths. It is never applied.',
  ],
  LateState: [
    'WrongResult',
    'An apply uploaded a state after its run had ended.',
    'The latest state can lack resources, which the next apply creates again. The late state is deleted after 30 days.',
  ],
  VariableLost: [
    'LostData',
    'A restored store lacks a variable that a recovery has set, and the run that had its value is gone.',
    'Once the workspace is resolved, its next run uses its own value, and can destroy what the recovery built.',
  ],
  VariableReplaced: [
    'Requested',
    'Two plans set the same variable of a workspace.',
    'The later apply wins. Reverting it returns to the earlier value.',
  ],
  TriggerDropped: [
    'Harmless',
    'An execution ended before it applied a workspace whose run trigger it held.',
    'The execution has not succeeded, and the workspace stays unchanged until its next run.',
  ],
  ForkIgnored: ['Harmless', 'A pull request comes from a fork.', 'It gets no plan.'],
  AdvisoryTaskFailed: [
    'Requested',
    'A run task with `enforcementLevel: advisory` did not pass.',
    'The plan can be applied.',
  ],
  ApprovedDestroy: [
    'Requested',
    'The plan to approve destroys resources, or the run is a destroy run.',
    'The resources that the plan lists are destroyed.',
  ],
  NotAcknowledged: [
    'Harmless',
    'A plan has a risk that needs `--ack`, such as an empty state behind an overridden backend.',
    'Nothing is applied until an approval acknowledges it.',
  ],
  RunWaits: [
    'Harmless',
    'The workspace or its state is locked, or an apply has an unknown outcome.',
    'The new run waits, and its status says why.',
  ],
  AdoptsOlderState: [
    'WrongResult',
    '`tf adopt` takes a state that can lack resources of the last apply.',
    'The next apply creates those resources again, or leaves them unmanaged.',
  ],
  AdoptsSharedState: [
    'LostData',
    '`tf adopt --from` copies the state of a workspace that may still exist.',
    'Both workspaces manage the same resources, and either can destroy them.',
  ],
  ResolvesInDoubt: [
    'Requested',
    'A user resolves a workspace that has resources in doubt.',
    'Those that exist but are not in the state are created again, or stay unmanaged.',
  ],
  ReleasesVariables: [
    'Requested',
    'A user releases the variables that a recovery has set.',
    'The next run uses the values of the workspace, and can destroy what the recovery built.',
  ],
  ReplacesState: [
    'Requested',
    'A user rolls a state back, or pushes one with `--replace-lineage`.',
    'The next plan can create existing resources again. The replaced state stays as a version.',
  ],
  EngineMayRun: [
    'Requested',
    'A user removes a state lock or releases a run, and Drover cannot see whether its engine has stopped.',
    'If it has not, two engines change the same resources.',
  ],
  ApplyContinues: [
    'Harmless',
    'A cancel without `--interrupt` arrives during an apply.',
    'The approved plan is applied to its end.',
  ],
  ApplyStopped: [
    'Requested',
    'A user interrupts, kills or releases an apply.',
    'The plan is partly applied. After a kill or a release, no other apply starts until a reconcile run has found out what exists.',
  ],
  KillTooSoon: [
    'Harmless',
    'A kill follows its interrupt too soon.',
    'The kill is refused, and the command fails.',
  ],
} satisfies WarningEntries;
