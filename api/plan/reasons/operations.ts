import type { ReasonGroup } from './entry.js';

const STORE =
  'Fix the cause in the message. If the DRReport does not exist, `drover report get` renders an unsigned report.';

export const REQUESTS = {
  title: 'A request was refused',
  intro:
    'Admission rejects a pause, resume, retry, skip, abort or clean-up with these reasons, or the audit trail records them.',
  reasons: {
    ApprovalNotSkippable: [
      'An approval cannot be skipped.',
      'Approve or reject it. If it has failed, retry it or abort.',
    ],
    EffectInDoubt: [
      'A failed or repeated action may have taken effect with the old parameters, or an undo needs its outputs.',
      'Check what it did, then repeat the request with `--force`.',
    ],
    InvalidRequest: ['The request is malformed.', 'Correct the field that the message names.'],
    NotVerified: [
      'The plan accepts only requests whose user admission has verified.',
      'Check that the webhooks are running, then repeat the request.',
    ],
    NotWhileUndoing: ['A run cannot be paused during a rollback, a hold or a clean-up.'],
    ParameterNotChangeable: [
      'The plan does not allow this parameter to change during a run.',
      'Cancel the run, and start a new one with the other value.',
    ],
    RequestNotVerified: [
      'The request bypassed the admission webhook, so it is ignored.',
      'Check that the webhooks are running, then repeat the request.',
    ],
    RunEnded: ['The run ended before the request reached it.'],
    StateChanged: [
      'The step is not in the state that the request applies to.',
      'Read the current state, then repeat the request if it is still needed.',
    ],
    TooManyRequests: [
      'The execution has reached its limit of requests.',
      'Wait for the pending requests, or abort or cancel the run.',
    ],
  },
} satisfies ReasonGroup;

export const CONDITIONS = {
  title: 'A condition needs attention',
  intro:
    'These are reasons of RecoveryReady and EffectsHold on a plan, and of EffectsHold, ObjectiveMet, CleanedUp, ReportStored and StopUnconfirmed on an execution.',
  reasons: {
    ChecksFailed: [
      'A required readiness check fails, so a recovery would probably fail too.',
      'Fix the findings, then run `drover ready PLAN --now`.',
    ],
    ClusterDidNotConfirm: [
      'Deleted workloads may still be running in a member cluster.',
      'Check that cluster before you start them elsewhere.',
    ],
    EffectsHold: ['Nothing that the run wrote has been undone.'],
    EffectsNotChecked: [
      'Some writes of the run could not be compared with their targets.',
      'Fix the cause in the message, then run `drover ready PLAN --now`.',
    ],
    EffectsUndone: [
      'Another client has put back a value that the run changed, or an object that it deleted.',
      'Suspend that client or correct its source, then run the plan again. If it is intended, set `resource.readBack: false`.',
    ],
    NothingToCompare: ['The run changed no object, or later runs have written all its fields again.'],
    RevertWouldConflict: [
      'Fields that the run wrote have other values now, so its revert would stop.',
      '`drover revert NAME --dry-run` lists them.',
    ],
    StepsOwed: [
      'An Emergency run has tolerated steps that are still not done.',
      "The plan's condition `CaughtUp` shows whether Drover does them. Otherwise run `drover continue NAME --owed`.",
    ],
    TargetSilent: ['The target of an owed step does not answer yet. Drover asks it every 15 s.'],
    CatchingUp: ['Drover is doing the owed steps whose target answers again.'],
    CatchUpManual: [
      'Drover cannot tell when an owed step can be done.',
      'When it can, run the command in the message.',
    ],
    CatchUpHeld: [
      'The old site answers and may be running, but Drover may not do its owed steps by itself.',
      'Check which site is live, then run the command in the message. A write that is no stop needs `--repeat` or `--skip`.',
    ],
    CatchUpFailed: [
      'An automatic catch-up has not done an owed step.',
      'Fix the cause in the message, then wait for the next attempt or run the command in the message.',
    ],
    NewSiteNotProven: [
      'The old site answers, and is left alone because the new one is not known to be live.',
      'If it is, run the command in the message. If you have moved back, run `drover revert NAME --skip-all`.',
    ],
    NameTaken: [
      'Something that Drover did not create has the name that it needs.',
      'Check who created the object that the message names.',
    ],
    NotEvaluated: ['The readiness checks have not run yet.'],
    AttemptNotReverted: [
      'A failed or cancelled run of the plan is still in effect, and only its revert restores the original state.',
      'Run the `drover revert` command in the message, or continue that run.',
    ],
    InUseByRealRuns: [
      'A drill has left out actions whose targets a real run has in effect, so it proves no recovery.',
      'Revert that run, or name its plan in `spec.drill.mayOverlap`.',
    ],
    LeftToParent: ['A nested drill keeps its changes until its parent cleans up.'],
    NoEvidence: [
      'The action succeeded, but that proves less than it seems to.',
      'Check what its message names, and give the action a condition that tests it.',
    ],
    NothingRan: [
      'The actions of the recovery were left out, or a user skipped a health check, so there is no recovery time.',
      'Check why they were skipped. In a drill, set `drill: Run` on them.',
    ],
    PodQuota: [
      "A ResourceQuota requires CPU or memory settings that a Job's pod lacks.",
      'Set `job.script.resources` or those of the template, or add a LimitRange with defaults.',
    ],
    SecretQuota: [
      'A ResourceQuota has no room for the Secrets in which a run keeps its prior state.',
      'Raise the quota, or delete old executions, which own such Secrets.',
    ],
    CertificateExpired: ['A certificate that an action uses has expired.', 'Renew it in its Secret.'],
    CertificateExpiring: ['A certificate that an action uses expires soon.', 'Renew it in its Secret.'],
    WorkspaceWaits: [
      'A Terraform action would wait for a person.',
      'Remove the cause that the message names, or make sure that someone on call may answer.',
    ],
    NotRecovered: ['The run ended before the service had recovered, or was rolled back.'],
    ObjectiveUnreachable: [
      'The fixed waits of the plan are longer than its RTO.',
      'Shorten the waits, or raise `objectives.rto`.',
    ],
    PodSecurity: [
      "A Job's pod violates the Pod Security level of its namespace.",
      'Set the `securityContext` fields that the message names.',
    ],
    PodsDidNotEnd: ['The pods of a stopped Job may still be running.', 'Check their nodes.'],
    RequestsNotUndone: [
      'The drill sent HTTP requests that have no rollback.',
      'Undo them yourself, or add a `rollback` to those actions.',
    ],
    RPOMissed: ['The replication lag exceeded the recovery point objective.', 'Check the replication.'],
    RPOUnknown: [
      'The replication lag could not be read.',
      'Check `objectives.lastSyncFrom` and the permission to read its object. With the chart, set `parameterValues` for the namespace. For an application, `status.data` has the cause.',
    ],
    RTOMissed: [
      'The recovery took longer than the recovery time objective.',
      '`describe` shows the critical path and the time spent waiting for people. Shorten the largest part.',
    ],
    Stale: [
      'The readiness checks have had no result for three intervals.',
      'Check that a worker is running.',
    ],
    StoreFailing: [
      'The report cannot be stored or uploaded yet.',
      'Fix the cause in the message. The bridge retries for 24 hours.',
    ],
    StoreUnreachable: ['The report could not be stored or uploaded within 24 hours.', STORE],
    TooLarge: [
      'The report is too large to store.',
      'Split the plan. `drover report get` renders an unsigned report.',
    ],
    Warnings: [
      'An optional readiness check fails or has no result.',
      'Read the checks with `drover ready PLAN`.',
    ],
  },
} satisfies ReasonGroup;

export const TRIGGERS = {
  title: 'A trigger does not fire',
  intro:
    'The condition `Active=False` also uses DrillNotFenced, InvalidSpec, NotAdmitted, NotAuthorized, PlanNotFound and RestoredCopy. `PlanRunnable=False` has the reason with which the run would be rejected.',
  reasons: {
    AlarmNotProposed: [
      'A firing alert waits for the open proposal or the cooldown, or was refused.',
      "Read the trigger's Events. Answer the open proposal, or run the plan yourself.",
    ],
    AlarmsDisabled: [
      'The bridge does not receive alarms.',
      'Start it with `--alarm-port`, `--alarm-cert` and `--alarm-key`.',
    ],
    ScheduleMissed: [
      'A scheduled run was skipped.',
      'Start the run yourself, or wait for the next occurrence.',
    ],
    Suspended: ['The trigger is suspended.', 'Set `spec.suspend` to false.'],
  },
} satisfies ReasonGroup;

export const APPLICATIONS = {
  title: 'An application is not ready',
  intro:
    'These are reasons of its condition Ready, of its gaps, and of admission. Ready also uses ChecksFailed, InvalidSpec, NameTaken, NotEvaluated, PlanInvalid, RPOMissed, RPOUnknown and Stale.',
  reasons: {
    ActiveSiteContradicted: [
      'The application, or a new workload of it, runs only at the site that is not its active one.',
      'Move it to the active site. If the application is meant to stay, delete the DRApplication and create it again.',
    ],
    ApplicationInUse: [
      'A move of the application is running.',
      'Wait for it or cancel it, then delete the application.',
    ],
    DependencyMissing: [
      'The standby site lacks a ServiceAccount, ConfigMap or Secret that the pods of a workload need.',
      'Deploy it there. If a data step creates it, add it to `covers` of that entry.',
    ],
    EntryNotReady: [
      'A probe of a data or traffic workflow reports an obstacle, or fails.',
      'Follow the message of the gap.',
    ],
    GitOpsStalled: [
      'A syncer of the standby site is suspended or failing, so a move may start an old release.',
      'Resume or repair it.',
    ],
    GitOpsSuspended: [
      'An Emergency run has suspended a syncer that would have undone it. Releases do not reach that site.',
      'Add the lines that `drover ready` prints to Git, and then resume the syncer.',
    ],
    HasGaps: [
      'A move would leave something behind, or fail.',
      'Fix each entry of `status.gaps`. A Planned run can also accept them, and an Emergency run starts anyway.',
    ],
    MoveUnfinished: [
      'A move has stopped halfway.',
      'Continue or revert its execution, or run the plan for either direction.',
    ],
    Moving: ['A move of the application is running.'],
    NamespaceClaimed: [
      'An older application has one of these namespaces, in one of these clusters.',
      'Remove the namespace from one of them.',
    ],
    OtherImage: ['A workload has other images at the other site.', 'Deploy the same release to both sites.'],
    OwnedByApplication: [
      'A DRApplication writes this plan or workflow.',
      'Change or delete the application instead.',
    ],
    RunsNowhere: [
      'The application runs at neither site.',
      'Run the plan for the site that has its current data.',
    ],
    RunsOnBoth: [
      'The application runs at both sites, which may both take writes.',
      'Stop the site that must not run. If a workload is meant to run at both, add it to `spec.exclude`.',
    ],
    SiteUnreachable: [
      'A site does not answer, or its kubeconfig Secret is missing or does not work.',
      'Repair its access with `drover join`. If the active site is down, start an Emergency run.',
    ],
    SwitchMissing: [
      'A site lacks the object of `spec.switch`, or the account may not read it.',
      'Create it outside Git, or repeat `drover join`.',
    ],
    TooManyObjects: [
      'The application has more than 1,000 workloads, CronJobs or autoscalers.',
      'Split it into several applications.',
    ],
    TwinMissing: ['A site lacks a workload that the application runs.', 'Deploy it there, stopped.'],
  },
} satisfies ReasonGroup;
