import type { WarningEntries } from './entry.js';

export const PLAN_WARNINGS = {
  HasMistakes: [
    'WrongResult',
    'A stored object has a mistake, such as an unknown parameter, a misspelled placeholder or a comparison that cannot hold.',
    'A Planned run is refused. An Emergency run goes on with the mistake, for example with the default of the parameter that was meant.',
  ],
  ValueAmbiguous: [
    'WrongResult',
    'A lookup of an Emergency run has several different matches and no `select`.',
    'The run acts on the newest match only.',
  ],
  IgnoredField: [
    'Harmless',
    'A field does not apply where it is set, such as `retryPolicy` on an Approval.',
    'The plan behaves as it would without the field. No condition, wait or undo is lost.',
  ],
  'IgnoredField.waitReady': [
    'WrongResult',
    '`waitReady` is set on a type of action that cannot wait.',
    'Later steps start before the objects are ready.',
  ],
  'IgnoredField.inRollback': [
    'WrongResult',
    'A rollback has a field that only actions have, such as `when`.',
    'The rollback runs regardless of it.',
  ],
  'SuspectField.quorum': [
    'Harmless',
    'A quorum needs every approver, and the requester may not approve.',
    'If an approver requests the run, its Approval waits until it times out or is rejected.',
  ],
  'SuspectField.approveOnTimeout': [
    'Requested',
    'An Approval has `defaultOutcome: Approve`.',
    'The plan goes on when the Approval times out.',
  ],
  'SuspectField.directStdin': [
    'WrongResult',
    'A command gets more than 64 KiB with `directStdin`.',
    'If the connection is lost, the command can act on a part of its input.',
  ],
  'SuspectField.getWithBody': [
    'Requested',
    'A request has a body and `method: GET` or `HEAD`.',
    'It is sent as written, and most servers ignore the body.',
  ],
  'SuspectField.successCode': [
    'Harmless',
    'An entry of `successCodes` is not a status code.',
    'It never matches, so the response that was meant fails the action.',
  ],
  'SuspectField.managedBy': [
    'Harmless',
    'A Job is delegated to another controller.',
    'The action times out unless that controller reports the completion.',
  ],
  'SuspectField.timing': [
    'Harmless',
    'One interval or timeout of an action cuts another short.',
    'The action polls, retries or times out at another pace than the field suggests.',
  ],
  'SuspectField.secretOutput': [
    'Leak',
    'An output of a command has a name like that of a secret.',
    'Its value is stored in status, where every viewer of the run can read it.',
  ],
  'SuspectField.rollbackMode': [
    'WrongResult',
    'An Execute has `mode: Rollback`.',
    'The plan runs forward and undoes nothing.',
  ],
  'SuspectField.maxDrillAge': [
    'Harmless',
    '`maxDrillAge` is set without `spec.drill`.',
    'Readiness keeps reporting that no drill has succeeded.',
  ],
  'InvalidField.rollbackStdin': [
    'Harmless',
    'A rollback does not inherit `directStdin`.',
    'In a container without a shell, the rollback fails, and the undo stops there.',
  ],
  SubresourceKind: [
    'Harmless',
    'A manifest has a kind that the API server accepts only as a subresource.',
    'The action fails.',
  ],
  ServerField: [
    'Harmless',
    'A manifest sets `resourceVersion` or `uid`.',
    'Depending on the operation, the field is ignored or the action fails.',
  ],
  'UnknownField.lenient': [
    'Requested',
    'A manifest has an unknown field, and the action sets `fieldValidation: Warn`.',
    'The API server drops the field.',
  ],
  ReplacesList: [
    'WrongResult',
    'A merge patch, which is the default for custom resources, has a list of named items.',
    'The items and fields that the patch omits are removed until the run is reverted.',
  ],
  SecretInSpec: [
    'Leak',
    'A Notify action has a chat webhook URL in its spec.',
    'Every reader of the workflow can post to that channel.',
  ],
  InsecureTransport: [
    'Requested',
    'An action uses `http://`, `security: None` or `insecureSkipVerify`.',
    'Others on the network path can read and change the traffic.',
  ],
  NotWaiting: [
    'Harmless',
    'A Subscription action does not wait for the clusters.',
    'Later steps start at once. The run does not succeed if it ends with a feed missing or with every cluster failed.',
  ],
  NoDelete: [
    'Harmless',
    'Mode Delete cannot reverse some actions.',
    'They are skipped with this reason, and their effects stay.',
  ],
  OutputLimitLowered: [
    'Harmless',
    'A plan has so many outputs that each gets less room.',
    'An action whose output is larger fails.',
  ],
  DuplicateParameter: [
    'WrongResult',
    'A list has a parameter twice.',
    'The last value is used, whichever was meant.',
  ],
  LiteralPlaceholder: [
    'WrongResult',
    'The value of a parameter contains a placeholder.',
    'Values are not rendered, so the placeholder is written to the target as text.',
  ],
  MissingParameter: [
    'Harmless',
    'A parameter has no value in the plan.',
    'An execution that does not set it is refused.',
  ],
  UndeclaredParameter: [
    'Harmless',
    'A workflow uses a parameter that it does not declare.',
    'A plan that does not supply it is Invalid.',
  ],
  UnusedParameter: ['Harmless', 'No action uses a declared parameter.', 'Its value has no effect.'],
  ReservedParameter: [
    'Harmless',
    'A plan has a parameter named `mode`.',
    'The mode of the execution overrides it. Conditions and hooks never read it.',
  ],
  SuspectName: [
    'Harmless',
    'A name has characters that placeholders do not allow.',
    'No placeholder can refer to it.',
  ],
  InvalidName: [
    'Harmless',
    'The parameters of a plan make the name of an object invalid.',
    'The action fails, unless the execution gives other values.',
  ],
  NoRollback: [
    'Harmless',
    'An action has no undo.',
    'A revert that would pass it is refused, and a rollback stops there.',
  ],
  MissingRollback: [
    'Harmless',
    'An operation may render to Patch, and the action has no rollback.',
    'The action then fails before it writes.',
  ],
  ApplyLater: [
    'Requested',
    'An override has `overridePolicy: ApplyLater`.',
    'Running workloads change only when their source is deployed again.',
  ],
  SelectsAllClusters: ['Requested', 'A cluster selector is `{}`.', 'The action applies to every cluster.'],
  EqualPriority: [
    'WrongResult',
    'Two overrides change the same feed at the same priority.',
    'Either can win, and the run succeeds.',
  ],
  PatchPathNotFound: [
    'Harmless',
    'The path of an override does not exist in its feed.',
    'The action fails, or Clusternet v0.18 adds the key. The message says which.',
  ],
  NoContentType: [
    'Harmless',
    'A JSON body has no Content-Type.',
    'A server that needs one rejects the request, and the action fails.',
  ],
  InvalidBody: [
    'WrongResult',
    'A body is declared as JSON, but is not valid JSON.',
    'The action fails, except in an Emergency run, which sends the body as it is.',
  ],
  UndefinedOutput: [
    'Harmless',
    'A step reads an output that a drill or a tolerated failure leaves undefined.',
    'The step fails in such a run.',
  ],
  'UnsupportedField.repeatedCommand': [
    'WrongResult',
    'A `finally` stage has a command that is not marked as safe to repeat.',
    'A continuation runs the command a second time.',
  ],
  UnsupportedExecutor: ['Harmless', 'A workflow names the executor Argo.', 'Drover runs it natively.'],
  UnreachableStage: ['Requested', 'The condition of a stage is a constant false.', 'The stage never runs.'],
  ObjectiveUnreachable: [
    'Harmless',
    'The timed waits of a plan exceed its RTO.',
    'Each run reports that it has missed the objective.',
  ],
  ReversingPlanNotFound: [
    'WrongResult',
    '`spec.reversedBy` names a plan that does not exist.',
    'If the name is misspelled, the real failback is not paired with this plan, so the two do not exclude each other.',
  ],
  ReferenceMissing: [
    'Harmless',
    'A plan lacks a workflow, a nested plan or a ServiceAccount.',
    'The plan is Invalid, or its first action fails, until that object exists.',
  ],
  NestedPlanUnusable: [
    'Harmless',
    'A nested plan that a parameter selects is missing or invalid, or the requester may not run it.',
    'The Plan action fails.',
  ],
  PlanNotFound: [
    'Harmless',
    '`drover validate` does not have the plan of an execution.',
    'Admission validates the execution against the stored plan.',
  ],
  PlanNotValidated: [
    'Harmless',
    'The bridge has not validated the plan yet.',
    'It is validated before the run starts.',
  ],
  InvalidatesPlan: [
    'Harmless',
    'A change to a workflow or a policy makes a plan Invalid.',
    'The status of the plan says so, and its runs are refused until it is corrected.',
  ],
  PlanInUse: ['Harmless', 'A plan is changed while it runs.', 'The run goes on with the plan as it was.'],
  TriggerInactive: [
    'Harmless',
    'A trigger lacks its plan or another prerequisite.',
    'It does not fire, and its condition says why.',
  ],
  TriggerIgnored: [
    'Harmless',
    'A plan has the trigger annotation of bcs-drplan-controller.',
    'No run starts.',
  ],
  RecordOnly: [
    'Harmless',
    'An execution is a restored copy, is too old, or reuses the name of a finished run.',
    'It is stored, and never runs.',
  ],
  DrillOverlap: [
    'WrongResult',
    'A drill and a real run use the same target.',
    'Drover keeps the drill from objects that it can identify. A request of the drill can still arrive after that of the real run, and undo it.',
  ],
  StopsOtherRun: [
    'Requested',
    'An Emergency run stops the current or the opposite run.',
    'That run ends without a rollback, and what it has sent can still take effect.',
  ],
  StepsOwed: [
    'WrongResult',
    'An Emergency run moves to a site whose stop the opposite plan still owes.',
    'The run goes on, although that site may have kept writing since the failover.',
  ],
  UnrevertedAttempts: [
    'WrongResult',
    'A new run starts, or only one attempt is reverted, while earlier attempts are in effect.',
    'A new run repeats every step, also one that is not safe to repeat. After the revert, the earlier changes stay.',
  ],
  MayHaveRun: [
    'WrongResult',
    'A revert leaves out actions that may have run.',
    'It undoes the earlier steps, such as a fence, which can start a second writer.',
  ],
  CommandMayRun: [
    'WrongResult',
    'A command or a pod was never seen to end.',
    'It can act after its rollback, or beside the next step.',
  ],
  PauseNotResumed: [
    'Requested',
    'A user continues a run that was paused and then cancelled.',
    'The continuation does not wait.',
  ],
  StaysSkipped: [
    'WrongResult',
    'A continuation changes a parameter or the run mode after later steps have run.',
    'Actions that the old values skipped stay skipped, and the run can succeed without them.',
  ],
  RepeatIgnored: [
    'Harmless',
    '`--repeat` names a write that has succeeded in a run that is preempted.',
    'The write stays as it is, and the outline lists it as kept.',
  ],
  FinallyHasRun: [
    'Requested',
    'A user overrides the refusal to continue after a `finally` stage.',
    'The remaining steps run without what that stage has ended, such as a maintenance window.',
  ],
  Outline: [
    'Harmless',
    'Admission returns the outline of a continuation, or is off and cannot.',
    'The start decides which actions are kept and which run.',
  ],
  Terminated: [
    'Requested',
    'A user terminates a run.',
    'It ends without a graceful stop, and changes that it has not undone stay.',
  ],
  TemporalLost: [
    'Requested',
    'A user declares the Temporal of a run lost.',
    'If it still exists, the run goes on there. Actions that had started are not stopped.',
  ],
  ObjectiveAtRisk: [
    'Harmless',
    'A run has used 80% of its RTO, or has missed its RTO.',
    'The run goes on, and its report states the result.',
  ],
  ObjectiveMissed: [
    'LostData',
    'A run goes to a copy that is older than the RPO.',
    'An Emergency run goes on, and loses the writes since the last sync.',
  ],
  CertificateExpiring: [
    'Harmless',
    'A certificate of an action expires soon.',
    'Once it has expired, readiness reports that, and the action fails.',
  ],
  TokenExpiring: [
    'Harmless',
    'The token of a target expires soon.',
    'Once it has expired, readiness reports that, and actions on that target fail.',
  ],
  CertificateExpired: [
    'Harmless',
    'A certificate of an action has expired.',
    'The action fails if its peer checks the certificate.',
  ],
  'NotFound.needed': [
    'Harmless',
    'An action needs an object that does not exist, or that an earlier step deletes.',
    'The action fails or times out.',
  ],
  'NotFound.toDelete': [
    'WrongResult',
    'A Delete names an object that does not exist.',
    'The action succeeds. If the object was renamed, it keeps running.',
  ],
  'NotFound.toStart': [
    'WrongResult',
    'An action with `allowEmpty` would scale up a workload that does not exist.',
    'The action succeeds, and starts nothing.',
  ],
  AlreadyExists: [
    'Harmless',
    'An earlier step writes the object that an action creates.',
    'The action fails.',
  ],
  Forbidden: [
    'Harmless',
    'The ServiceAccount lacks a permission of an action or of its undo.',
    'That action or undo fails, and stops the run or the revert.',
  ],
  Timeout: [
    'Harmless',
    'A check cannot read what a Wait watches.',
    'The Wait keeps waiting, and fails at its timeout.',
  ],
  PodSecurity: [
    'Harmless',
    'The pod of a Job violates a Pod Security level.',
    'If the namespace enforces that level, the action fails.',
  ],
  PodQuota: [
    'Harmless',
    'A ResourceQuota refuses a pod that states no resources.',
    'The pod is not created, and the action that waits for it fails.',
  ],
  ScaleQuota: [
    'Harmless',
    'A ResourceQuota has no room for a scale-up.',
    'Pods are missing, so a step that waits for them fails.',
  ],
  SecretQuota: [
    'Harmless',
    'A ResourceQuota has no room for the records of a run.',
    'The run fails at the action that needs the record.',
  ],
  PlanExecuted: ['Harmless', 'A plan runs the same nested plan twice.', 'The second Plan action fails.'],
  InvalidCondition: [
    'Harmless',
    'A condition cannot be evaluated with the parameters of the check.',
    'The run fails there, unless it has other values.',
  ],
  EgressRefused: [
    'Harmless',
    'The allow list of the workers, which the CLI does not know, may lack a host.',
    'If so, the action fails without connecting.',
  ],
  FetchFailed: [
    'Harmless',
    'The repository of a workspace does not answer, or lacks its branch.',
    'The Terraform action fails, or plans the last applied configuration.',
  ],
  RunFailed: [
    'Harmless',
    'The newest run of a workspace has failed on its configuration.',
    'The Terraform action fails in the same way.',
  ],
  WorkspaceInputs: [
    'Harmless',
    'A Secret or another input of a workspace cannot be read.',
    'The Terraform action fails before it applies.',
  ],
  WorkspaceWaits: [
    'Harmless',
    'A workspace is not ready, or is busy.',
    'The Terraform action waits, and fails at its timeout.',
  ],
  NotAllMoved: [
    'Harmless',
    'Some applications of an evacuation cannot move.',
    'The others move, and the action fails.',
  ],
  PlacementDoubt: [
    'LostData',
    'An application to move is not protected, its copy is old or missing, or its test would be promoted.',
    'A failover goes on, and loses the data that the copy lacks.',
  ],
  NotYetDecidable: [
    'Harmless',
    'A step would fail now, but an earlier step may cure that, or the run may not need the step.',
    'If the cause remains, the step fails in the run.',
  ],
  ToleratedInEmergency: [
    'Requested',
    'A step fails that has `emergency.tolerateFailure`.',
    'An Emergency run goes on without it.',
  ],
  TakesOver: [
    'Harmless',
    'An Apply takes fields from another field manager.',
    "The plan's values are written, and a revert restores the earlier ones.",
  ],
  TakesAway: [
    'Harmless',
    'An Apply removes fields that the same action set earlier.',
    'The object matches the manifest, and a revert restores the fields.',
  ],
  ReplacesWhole: [
    'Requested',
    'An Apply replaces an atomic list or map, as kubectl does.',
    'Items that the manifest omits are removed, and a revert restores them.',
  ],
  StatusIgnored: [
    'WrongResult',
    'A manifest has a `status` that needs a write of its own.',
    'The rest is written and the action succeeds. If there is nothing else, it fails.',
  ],
  NullIgnored: [
    'WrongResult',
    'An Apply sets a field to null that it does not own.',
    'The field keeps its value and the action succeeds. If there is nothing else, it fails.',
  ],
  'TakesOver.kept': [
    'Harmless',
    'A Create finds its own object, which a revert has kept because a user had edited it.',
    "The fields that the manifest names get the plan's values, as in a new object. Other fields stay.",
  ],
  KeepsClaims: [
    'Harmless',
    'A write could delete claims through a retention policy.',
    'Drover holds the claims and sets the policy to Retain first, so they stay.',
  ],
  'NotChecked.fields': [
    'WrongResult',
    'The API server is older than v1.25.',
    'It drops a misspelled field, and the action succeeds.',
  ],
  NothingSelected: [
    'Requested',
    'A Delete by selector, or an action with `allowEmpty`, finds no object.',
    'It succeeds without a write.',
  ],
  NotInInventory: [
    'Harmless',
    'A Start has no inventory, or finds a workload that the inventory lacks.',
    'It starts the workload at its minimum, or leaves it stopped, and says so.',
  ],
  NoClusterMatches: [
    'WrongResult',
    'A subscriber or an override matches no ManagedCluster.',
    'The action succeeds, and has no effect for that entry.',
  ],
  KeptHelmValues: [
    'WrongResult',
    'An override sets Helm values, which Clusternet keeps after the override is deleted.',
    'A revert succeeds, and the release keeps the values.',
  ],
  ChartNotFound: [
    'Harmless',
    'Clusternet has not found a chart, and the action does not wait.',
    'A Subscription to the chart does not become ready.',
  ],
  PodsNotReadable: [
    'Harmless',
    'The ServiceAccount may not list the pods of a Job.',
    'After a timeout, the action waits for their grace period, and reports `StopUnconfirmed`.',
  ],
  'NoEvidence.wait': [
    'WrongResult',
    'A Wait is met, but the object shows a mild sign against it.',
    'The run goes on as if the object were ready.',
  ],
  'NoEvidence.failWhen': [
    'WrongResult',
    'In a run of an earlier release, `failWhen` cannot be evaluated.',
    'The poll succeeds without that guard.',
  ],
  'NoEvidence.namespace': [
    'WrongResult',
    'An action of an Emergency run finds nothing to write, because its namespace does not exist.',
    'The action succeeds, also if the namespace is misspelled.',
  ],
  'NoEvidence.undo': [
    'WrongResult',
    'A workload that an undo has restored is not ready in time.',
    'The revert goes on, and can send clients to it.',
  ],
  'NoEvidence.noApplication': [
    'WrongResult',
    'An evacuation selects no application.',
    'The action succeeds, also if its selector is wrong.',
  ],
  OtherPod: [
    'WrongResult',
    'A rollback did not reach every pod that its action changed.',
    'The change stays in those pods or their volumes.',
  ],
  ShellMissing: [
    'WrongResult',
    'The image lacks the shell of a script, so an Emergency run or an undo has used `sh`.',
    'The script may have done something else, and the action succeeds.',
  ],
  NothingTested: ['Harmless', 'A drill selects no application to test.', 'The drill counts as incomplete.'],
  WorkNotUndone: [
    'Harmless',
    'An undo has deleted a Job or a request, which does not reverse its work.',
    'The revert does not count as complete, and reports that.',
  ],
  RunKept: [
    'Harmless',
    'An execution is deleted while it is in effect.',
    'Drover keeps a copy, which can be reverted.',
  ],
  RunNotKept: [
    'LostData',
    'An execution in effect is deleted, and the limit of kept copies is reached.',
    'Its prior state is deleted with it, so it can no longer be reverted.',
  ],
  KeptVariable: [
    'Requested',
    'A Terraform action inherits a value that another recovery has set.',
    'It applies that value, which stays until that recovery is reverted or released.',
  ],
  BackupIncomplete: [
    'Harmless',
    'An archive lacks Secrets or seal keys.',
    'Runs stall with `NotSealed` and reverts fail with `PriorStateMissing`, until those Secrets are restored.',
  ],
  RunsNotResumed: [
    'Harmless',
    'A restore brings back unfinished executions, or goes to the cluster of the backup.',
    'The copies fail with `RestoredCopy`, and runs whose execution is gone are cancelled.',
  ],
  TriggersSuspended: [
    'Harmless',
    'A restore brings back triggers, or a takeover finds ones that the other site has suspended or deleted.',
    'They stay suspended, and their status says so.',
  ],
  OldSiteNotFenced: [
    'WrongResult',
    'A takeover cannot stop the old site, or a standby may still use an earlier journal.',
    'If the other site runs, both act on the same targets, and can repeat finished actions.',
  ],
  RunsMissing: [
    'WrongResult',
    'The journal may lack runs or their last changes, or a takeover does without it.',
    'A plan can look as if it had not run, so that a new run repeats its steps.',
  ],
  DefinitionsDiffer: [
    'WrongResult',
    'The plans and triggers of this site differ from those of the old site.',
    'Runs use the local version, which may be outdated.',
  ],
  DefinitionsReplaced: [
    'Requested',
    'A takeover with `--replace-definitions` finds objects that differ from the journal.',
    "The journal's version replaces them.",
  ],
  SiteStopped: [
    'Harmless',
    'After a takeover, two sites may claim the journal.',
    'One of them becomes a standby and stops its runs.',
  ],
  NotReadyHere: [
    'Harmless',
    'After a takeover, plans lack an account, a Secret or an allowed address.',
    'Their runs are refused or fail.',
  ],
  NotRestored: [
    'Harmless',
    'A takeover cannot read or create some objects.',
    'The command names them, and does not report success.',
  ],
  WritesToSurvivor: [
    'LostData',
    "After a takeover, plans write to Drover's own cluster without a `target`.",
    'A new run needs consent to delete, scale down or patch, but runs its other steps, such as commands, on the surviving site.',
  ],
  OtherStateMissing: [
    'LostData',
    'The journal does not have the state of Terraform and placements.',
    'Their controllers act on missing or old state, and can create or remove resources.',
  ],
  RemovedKeys: [
    'Leak',
    'This site has keys that the other site has removed.',
    'If they were revoked, their holder can still sign here.',
  ],
  JournalNotWritable: [
    'Harmless',
    'The bucket refuses deletions, or does not answer.',
    'Old records stay in it, and runs in mode Required wait for it.',
  ],
  RunsReleased: [
    'Requested',
    'A user releases the open runs of a site that cannot read the bucket.',
    'If another site has continued one of them, it acts a second time.',
  ],
  RbacIncomplete: [
    'Harmless',
    'Generated RBAC may lack a permission, or a target needs its own.',
    'Readiness reports the permission, and the action fails without it.',
  ],
  RbacBroad: [
    'Harmless',
    'A name is known only in a run, so a generated rule covers all objects of its kind.',
    "The plan's account may use them all in that namespace. Secrets never get such a rule.",
  ],
  ApplicationGap: [
    'Harmless',
    '`drover init` finds a gap, such as a workload that the standby lacks.',
    'The application is not Ready, and a Planned run is refused.',
  ],
  FileKept: [
    'Harmless',
    '`drover init` converts generated steps that a user has edited.',
    'The application stops and starts the workloads with its own steps. A copy of the file keeps the edits.',
  ],
  TargetMoved: [
    'Harmless',
    '`drover join` points a Secret at another cluster.',
    'The account on the earlier cluster stays, and Drover no longer has its token.',
  ],
  TargetUnreachable: [
    'Harmless',
    'The workers may not reach the address of a joined cluster.',
    'Readiness reports that, and actions on it fail.',
  ],
} satisfies WarningEntries;
