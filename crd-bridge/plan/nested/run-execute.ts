import type { Refusal } from '../../../api/core/refusal.js';
import { renderString } from '../../../api/plan/template/render.js';
import type { RenderScope } from '../../../api/plan/template/render.js';
import type { Action } from '../../../api/plan/types.js';
import { checkName } from '../../../api/plan/validate/names.js';
import { isTerminalRunPhase } from '../../../api/terraform/run-ends.js';
import type { TerraformRun, TerraformRunSpec } from '../../../api/terraform/schema/run.js';
import type { RunIdentity } from '../../../workflows/plan/contract.js';
import type { NestedRun, NestedState, NestedTask } from '../../../workflows/plan/contract/bridge.js';
import { identifyNestedRun } from './identity.js';
import {
  terraformFailedState,
  terraformRunNameTaken,
  terraformRunOutcome,
  terraformWaitingState,
} from './run-outcome.js';
import type { NestedRunObjects } from './run-objects.js';
import type { ActionInScope } from '../../../api/plan/actions/action-scope.js';
import { findForwardRuns } from './forward-runs.js';
import { collectDestroyConsent } from './run-consent.js';
import { withLeftovers } from './run-leftovers.js';
import type { RunPurpose } from './run-origin.js';
import { isRollbackHook } from '../../../api/plan/order/hooks.js';
import { findCondition } from '../../core/status/conditions.js';
import { isEarlierEmergency } from '../../../api/plan/consent.js';

/**
 * Advances a Terraform action by one step: creates its TerraformRun, reports that it is still running, or reports its
 * outcome (T14.1).
 */
export async function pollTerraformAction(
  objects: NestedRunObjects,
  request: NestedTask,
  resolved: ActionInScope,
): Promise<NestedState> {
  const { action, scope, undoneAction } = resolved;
  const { task, knownRun, stop = false } = request;
  const { run } = task;
  const { name, key } = identifyNestedRun(task);
  const found = await objects.find(run.namespace, { name, key }, run);
  const listForward = async (): Promise<TerraformRun[]> =>
    undoneAction?.terraform === undefined ? [] : (await findForwardRuns(objects, request)).runs;
  if (found.run !== undefined) {
    const state = await followTerraformRun(objects, run, found.run, stop);
    if (state.kind === 'waiting') return state;
    for (const warning of found.run.status?.warnings ?? []) objects.warn(task, warning);
    return undoneAction === undefined
      ? state
      : withLeftovers(objects, { task, undo: found.run, forward: await listForward(), stop }, state.outcome);
  }
  if (knownRun?.uid !== undefined)
    return handleDeletedTerraformRun(objects, run, { ...knownRun, uid: knownRun.uid });
  if (found.taken) return terraformFailedState(terraformRunNameTaken(name));
  if (stop) return terraformFailedState({ reason: 'Cancelled', message: 'no run was created' });
  // What a drill has only planned must not be undone for real.
  const undoesPlan =
    (undoneAction?.terraform !== undefined || isRollbackHook(action)) && (await objects.isOfDrill(task));
  const spec = buildRunSpec(action, scope, run, run.runMode === 'Drill' || undoesPlan);
  const refusal = checkWorkspaceName(run, spec);
  if (refusal !== undefined) return terraformFailedState(refusal);
  const forward = undoneAction === undefined ? undefined : await listForward();
  // The definition stands in for a run that has been deleted.
  const purpose: RunPurpose =
    undoneAction === undefined
      ? { kind: 'action', action }
      : { kind: 'undo', undone: forward?.[0]?.spec ?? undoneAction.terraform ?? {} };
  const destroys =
    spec.isDestroy === true || isEarlierEmergency(run)
      ? undefined
      : collectDestroyConsent(spec.workspaceRef.name, run, resolved, forward);
  const created = await objects.create(task, { name, key, spec, purpose, destroys });
  return 'reason' in created
    ? terraformFailedState(created)
    : followTerraformRun(objects, run, created, false);
}

/** Cancels the run if requested and possible, and reports its state. */
export async function followTerraformRun(
  objects: NestedRunObjects,
  parent: RunIdentity,
  run: TerraformRun,
  stop: boolean,
): Promise<NestedState> {
  if (isTerminalRunPhase(run.status?.phase)) return { kind: 'ended', outcome: terraformRunOutcome(run) };
  if (stop) await objects.cancel(parent, run);
  const { namespace = '', name } = run.metadata;
  const waits = findCondition(run.status?.conditions, 'Progressing')?.status === 'False';
  const workspace = waits ? await objects.workspace(namespace, run.spec.workspaceRef.name) : undefined;
  const { currentRun = name } = workspace?.status ?? {};
  const current = currentRun === name ? undefined : await objects.read(namespace, currentRun);
  return terraformWaitingState(run, { workspace, current, stop });
}

/** Handles a deleted TerraformRun. Its effects can only be checked manually. */
export async function handleDeletedTerraformRun(
  objects: NestedRunObjects,
  { namespace }: RunIdentity,
  ref: NestedRun & { uid: string },
): Promise<NestedState> {
  const { name, uid } = ref;
  const what = `run "${name}" of workspace "${ref.workspace}" was deleted`;
  if (await objects.isOpen({ namespace, name, uid })) {
    return {
      kind: 'waiting',
      run: { ...ref, phase: 'Deleted' },
      message: `${what}; its workflow has not ended yet`,
    };
  }
  const message = `${what} before its result was observed; its changes are in the workspace's state: see drover tf describe ${ref.workspace} -n ${namespace}`;
  return terraformFailedState({ reason: 'RunDeleted', message }, 'Unknown', { ...ref, phase: 'Deleted' });
}

function buildRunSpec(
  { name, terraform }: Action,
  scope: RenderScope,
  run: RunIdentity,
  onlyPlans: boolean,
): TerraformRunSpec {
  const {
    workspaceRef,
    runType = 'plan_and_apply',
    targets = [],
    variables = [],
    isDestroy,
  } = terraform ?? {};
  const render = (text: string): string => renderString(text, scope);
  return {
    workspaceRef: { name: render(workspaceRef?.name ?? '') },
    type: onlyPlans ? 'plan_only' : runType,
    ...(targets.length > 0 && { targets: targets.map(render) }),
    ...(variables.length > 0 && {
      variables: variables.map(({ key, value, ...rest }) => ({
        ...rest,
        key: render(key),
        ...(value !== undefined && { value: render(value) }),
      })),
    }),
    ...(isDestroy === true && { isDestroy }),
    description: `action ${name} of execution ${run.name} of plan ${run.plan.name}`,
  };
}

function checkWorkspaceName(
  { namespace }: RunIdentity,
  { workspaceRef }: TerraformRunSpec,
): Refusal | undefined {
  const { name } = workspaceRef;
  const [problem] = checkName(name, 'terraform.workspaceRef.name', 'subdomain');
  if (name !== '' && problem === undefined) return undefined;
  return {
    reason: 'InvalidName',
    message: `terraform.workspaceRef.name ${problem?.message ?? 'is empty'}; specify a workspace in namespace "${namespace}"`,
  };
}
