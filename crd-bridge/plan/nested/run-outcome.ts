/** Maps the state of a TerraformRun to the state of the action that created it (T14.1, T14.3). */
import type { Refusal } from '../../../api/core/refusal.js';
import { TERRAFORM_API } from '../../../api/terraform/annotations.js';
import { isSuccessfulRunPhase } from '../../../api/terraform/run-ends.js';
import { RUN_STAGES } from '../../../api/terraform/run-stages.js';
import type { TerraformRun } from '../../../api/terraform/schema/run.js';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import type { ActionOutputs } from '../../../api/plan/types.js';
import { formatRisk } from '../../../api/plan/consent.js';
import { parseJson } from '../../../api/core/json.js';
import type { WarningCode } from '../../../api/core/warning.js';
import type { NestedOutcome, NestedRun, NestedState } from '../../../workflows/plan/contract/bridge.js';
import { findCondition } from '../../core/status/conditions.js';
import { readRunOrigin } from '../../terraform/activities/create-run.js';
import { describeInherited, describeKeptVariableUses } from '../../../api/terraform/kept-variable-texts.js';
import { listInheritedFromOtherPlans } from '../../../api/terraform/kept-variables.js';
import { describeWorkspaceBlocker } from '../../../api/terraform/blockers.js';
import { WAIT_REQUESTS } from '../../../api/terraform/waits.js';

type Failed = Extract<NestedOutcome, { phase: 'Failed' }>;

/** Builds the reference to a run that appears in the action's outputs. */
export function nestedRunRef({ metadata, spec, status }: TerraformRun): NestedRun {
  return {
    apiVersion: TERRAFORM_API,
    kind: 'TerraformRun',
    name: metadata.name,
    ...(metadata.namespace !== undefined && { namespace: metadata.namespace }),
    ...(metadata.uid !== undefined && { uid: metadata.uid }),
    workspace: spec.workspaceRef.name,
    phase: status?.phase ?? 'pending',
  };
}

const QUEUE_REASONS: ReadonlySet<string> = new Set(['Queued', 'Locked', 'NeedsReconcile', 'StateLocked']);

/** Builds the action state for a run that has not finished. */
export function terraformWaitingState(
  run: TerraformRun,
  {
    workspace,
    current,
    stop,
  }: { workspace?: Workspace | undefined; current?: TerraformRun | undefined; stop: boolean },
): NestedState {
  const { status } = run;
  const progressing = findCondition(status?.conditions, 'Progressing');
  const awaitsApproval = status?.phase === 'apply_pending';
  const isApplying = status?.stage === 'applying' || status?.stage === 'saving_state';
  const reason = progressing?.status === 'False' ? progressing.reason : '';
  const blocker =
    workspace !== undefined && QUEUE_REASONS.has(reason)
      ? describeWorkspaceBlocker(workspace, {
          applies: run.spec.type !== 'plan_only',
          current,
        })
      : undefined;
  const needsUser = WAIT_REQUESTS[reason] !== undefined;
  const parts = [
    `${formatTerraformRun(run)} is ${status?.phase ?? 'pending'} (${status?.stage ?? 'pending'})`,
    blocker !== undefined
      ? `${reason}: it waits ${blocker}`
      : reason === ''
        ? ''
        : `${reason}: ${progressing?.message ?? ''}`,
    needsUser && blocker === undefined && !awaitsApproval
      ? `for the next step: drover tf explain ${run.metadata.name} -n ${run.metadata.namespace ?? 'default'}`
      : '',
    awaitsApproval
      ? `it is waiting for ${describeRequiredApprovals(run, workspace)}: drover tf approve ${run.metadata.name}`
      : '',
    stop && isApplying ? 'cancelling does not interrupt an apply; waiting for it to finish' : '',
  ];
  const ref = { ...nestedRunRef(run), ...((needsUser || blocker !== undefined) && { isBlocked: true }) };
  return { kind: 'waiting', run: ref, message: parts.filter((part) => part !== '').join('; ') };
}

/** Describes the approvals that a Terraform plan is waiting for. */
function describeRequiredApprovals(
  { status, metadata }: TerraformRun,
  workspace: Workspace | undefined,
): string {
  const { approvers, quorum = 1, excludeRequester } = workspace?.spec.approval ?? {};
  const { users = [], groups = [] } = approvers ?? {};
  const named = [...users, ...groups.map((group) => `group ${group}`)].join(', ');
  const who = named === '' ? 'a user with the approve verb on the workspace' : named;
  const given = (status?.answers ?? []).filter(({ answer }) => answer === 'approve').length;
  const requester = status?.requester ?? '';
  return [
    quorum > 1 ? `${quorum} approvals (${given} so far) from ${who}` : `approval from ${who}`,
    excludeRequester === true && requester !== '' ? `not ${requester}` : '',
    metadata.namespace === undefined ? '' : `in namespace ${metadata.namespace}`,
  ]
    .filter((part) => part !== '')
    .join(', ');
}

/** Builds the action outcome for a finished run. */
export function terraformRunOutcome(run: TerraformRun): NestedOutcome {
  const { status } = run;
  const phase = status?.phase;
  const outputs = buildOutputs(run);
  if (isSuccessfulRunPhase(phase)) {
    const { warnings = [], keptVariables = [] } = status ?? {};
    const inherited = findInheritedVariables(run);
    const doubt = findIgnoredVariables(run) ?? (run.spec.variables === undefined ? inherited : undefined);
    if (doubt !== undefined && !hasChanges(run))
      return {
        phase: 'Failed',
        reason: doubt.reason,
        message: `${formatTerraformRun(run)} has no changes: ${doubt.message}`,
        outputs,
        effect: 'None',
      };
    if (ignoresAllVariables(run) && doubt !== undefined)
      return {
        phase: 'Failed',
        reason: doubt.reason,
        message: `${formatTerraformRun(run)} has changes, but none comes from the action's variables: ${doubt.message}`,
        outputs,
        effect: mayHaveChangedResources(run) ? 'Done' : 'None',
      };
    const notes = [
      ...warnings.map(({ message }) => message),
      ...describeKeptVariableUses(keptVariables.filter(({ use }) => use !== 'Undone')).map(
        (text) => `it ${text}`,
      ),
    ];
    const warning = warnings[0] ?? inherited;
    return {
      phase: 'Succeeded',
      ...(warning !== undefined && { reason: warning.reason }),
      message: [`${formatTerraformRun(run)} is ${phase}: ${status?.message ?? ''}`, ...notes].join('; '),
      outputs,
    };
  }
  const why = [status?.reason, status?.message]
    .filter((part) => part !== undefined && part !== '')
    .join(': ');
  return {
    phase: 'Failed',
    reason: reasonOf(run),
    message: `${formatTerraformRun(run)} is ${phase ?? ''}: ${why}; see: drover tf describe ${run.metadata.name} -n ${run.metadata.namespace ?? 'default'}`,
    outputs,
    effect: failedTerraformRunEffect(run),
  };
}

function hasChanges({ status }: TerraformRun): boolean {
  const { phase, changesAdd = 0, changesChange = 0, changesDestroy = 0 } = status ?? {};
  return phase === 'applied' || changesAdd + changesChange + changesDestroy > 0;
}

/** Whether the run of an action, not of an undo, is meant to build something. */
function isBuilding(run: TerraformRun): boolean {
  const origin = readRunOrigin(run);
  return origin?.kind === 'action' && origin.recovery?.role === 'apply' && run.spec.isDestroy !== true;
}

/** An action without variables relies on those of the workspace. */
function findIgnoredVariables(run: TerraformRun): Refusal | undefined {
  const { variables: own = [] } = run.spec;
  return run.status?.warnings?.find(({ variables = [] }) =>
    own.length === 0
      ? variables.length > 0 && isBuilding(run)
      : own.some(({ key }) => variables.includes(key)),
  );
}

/** The changes of such a run were pending anyway, so they do not show that the action has done its job (T14.9). */
function ignoresAllVariables(run: TerraformRun): boolean {
  const { variables: own = [] } = run.spec;
  const ignored = (run.status?.warnings ?? []).flatMap(({ variables = [] }) => variables);
  return own.length > 0 && isBuilding(run) && own.every(({ key }) => ignored.includes(key));
}

/** If the plan of an action without variables has changes, a user has acknowledged these values. */
function findInheritedVariables(run: TerraformRun): Refusal | undefined {
  const origin = readRunOrigin(run);
  if (origin?.kind !== 'action' || run.spec.type === 'plan_only') return undefined;
  const kept = listInheritedFromOtherPlans(origin.recovery, run.status?.keptVariables);
  return kept.length === 0
    ? undefined
    : { reason: 'KeptVariable' satisfies WarningCode, message: `it ${describeInherited(kept)}` };
}

function reasonOf({ status }: TerraformRun): string {
  const own = status?.reason ?? 'RunFailed';
  // A run that never started passes on its own reason, such as WorkspaceDeleted. A user's decision is not an engine
  // failure.
  if (status?.temporal === undefined || ['Rejected', 'ApprovalTimeout', 'DestroysResource'].includes(own))
    return own;
  if (status.phase === 'apply_unknown') return 'ApplyUnknown';
  return status.phase === 'cancelled' ? 'RunCancelled' : 'RunFailed';
}

/** Whether an unsuccessful run changed anything. */
function failedTerraformRunEffect({ status, spec }: TerraformRun): Failed['effect'] {
  if (spec.type === 'plan_only' || status?.temporal === undefined) return 'None';
  if (status.phase === 'apply_unknown') return 'Unknown';
  if (status.partial === true) return 'Done';
  // If the workflow was lost, the recorded stage may be out of date.
  if (status.reason === 'RunLost' || status.reason === 'RunTerminated') return 'Unknown';
  const { stage = 'pending' } = status;
  return RUN_STAGES.indexOf(stage) < RUN_STAGES.indexOf('applying') ? 'None' : 'Unknown';
}

export function mayHaveChangedResources(run: TerraformRun): boolean {
  const { phase } = run.status ?? {};
  return isSuccessfulRunPhase(phase) ? phase === 'applied' : failedTerraformRunEffect(run) !== 'None';
}

function buildOutputs(run: TerraformRun): ActionOutputs {
  const { status } = run;
  const { planDigest, changesAdd, changesChange, changesDestroy } = status ?? {};
  const unaccepted = status?.unacceptedDestroys?.map((address) =>
    formatRisk('DestroysResource', `${run.spec.workspaceRef.name}/${address}`),
  );
  const tf = Object.entries(status?.outputs ?? {}).map(([name, json]) => [name, unquoteJsonString(json)]);
  return {
    run: nestedRunRef(run),
    ...(unaccepted !== undefined && { unaccepted }),
    ...(planDigest !== undefined && { planDigest }),
    ...(changesAdd !== undefined && {
      counts: { add: changesAdd, change: changesChange ?? 0, destroy: changesDestroy ?? 0 },
    }),
    ...(tf.length > 0 && { tf: Object.fromEntries(tf) as Record<string, string> }),
  };
}

/** Returns a string value without quotes, and any other value as JSON. */
function unquoteJsonString(json: string): string {
  const value: unknown = parseJson(json);
  return typeof value === 'string' ? value : json;
}

export const terraformFailedState = (
  { reason, message }: Refusal,
  effect: Failed['effect'] = 'None',
  run?: NestedRun,
): NestedState => ({
  kind: 'ended',
  outcome: {
    ...({ phase: 'Failed', reason, message, effect } as const),
    ...(run !== undefined && { outputs: { run } }),
  },
});

/** The rejection for a run that has the expected name but was not created by this action. */
export const terraformRunNameTaken = (name: string): Refusal => ({
  reason: 'NameTaken',
  message: `run "${name}" already exists and was not created by this action; delete it, then try again`,
});

export const formatTerraformRun = ({ metadata, spec }: TerraformRun): string =>
  `run "${metadata.name}" of workspace "${spec.workspaceRef.name}"`;
