import type { Refusal } from '../../../api/core/refusal.js';
import { idempotencyKey, nestedExecutionName } from '../../../api/plan/naming.js';
import { renderString } from '../../../api/plan/template/render.js';
import type { RenderScope } from '../../../api/plan/template/render.js';
import type { Action } from '../../../api/plan/types.js';
import { checkName } from '../../../api/plan/validate/names.js';
import { isEnd } from '../../../api/terraform/run-ends.js';
import type { TerraformRun, TerraformRunSpec } from '../../../api/terraform/schema/run.js';
import type { RunIdentity } from '../../../workflows/plan/contract.js';
import type { NestedRun, NestedState, NestedTask } from '../../../workflows/plan/contract-bridge.js';
import { failedRun, nameTaken, runEnded, runWaiting } from './run-outcome.js';
import type { RunObjects } from './run-objects.js';

/**
 * Advances a Terraform action by one step: creates its TerraformRun, reports that it is still running, or reports its
 * outcome (T14.1).
 */
export async function lookAtRun(
  objects: RunObjects,
  look: NestedTask,
  action: Action,
  scope: RenderScope,
): Promise<NestedState> {
  const { task, knownRun, stop = false } = look;
  const { run } = task;
  const key = idempotencyKey({ uid: run.uid, at: task.at, direction: task.direction, round: task.round });
  const name = nestedExecutionName({ executionName: run.name, actionName: task.name, key });
  const found = await objects.find(run.namespace, { name, key }, run);
  if (found.run !== undefined) return followRun(objects, run, found.run, stop);
  if (knownRun?.uid !== undefined) return runGone(objects, run, { ...knownRun, uid: knownRun.uid });
  if (found.taken) return failedRun(nameTaken(name));
  if (stop) return failedRun({ reason: 'Cancelled', message: 'no run was created' });
  const spec = specOf(action, scope, run);
  const refusal = checkWorkspaceName(run, spec);
  if (refusal !== undefined) return failedRun(refusal);
  const made = await objects.create(task, { name, key, spec });
  return 'reason' in made ? failedRun(made) : followRun(objects, run, made, false);
}

/** Cancels the run if requested and possible, and reports its state. */
export async function followRun(
  objects: RunObjects,
  by: RunIdentity,
  run: TerraformRun,
  stop: boolean,
): Promise<NestedState> {
  if (isEnd(run.status?.phase)) return { kind: 'ended', outcome: runEnded(run) };
  if (stop) await objects.cancel(by, run);
  const asks = run.status?.phase === 'apply_pending';
  const { namespace = '' } = run.metadata;
  const workspace = asks ? await objects.workspace(namespace, run.spec.workspaceRef.name) : undefined;
  return runWaiting(run, { workspace, stop });
}

/** Handles a deleted TerraformRun. Its effects can only be checked manually. */
export async function runGone(
  objects: RunObjects,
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
  return failedRun({ reason: 'RunDeleted', message }, 'Unknown', { ...ref, phase: 'Deleted' });
}

/** A Drill only runs `terraform plan`. */
function specOf({ name, terraform }: Action, scope: RenderScope, run: RunIdentity): TerraformRunSpec {
  const {
    workspaceRef,
    runType = 'plan_and_apply',
    targets = [],
    variables = [],
    isDestroy,
  } = terraform ?? {};
  const fill = (text: string): string => renderString(text, scope);
  return {
    workspaceRef: { name: fill(workspaceRef?.name ?? '') },
    type: run.runMode === 'Drill' ? 'plan_only' : runType,
    ...(targets.length > 0 && { targets: targets.map(fill) }),
    ...(variables.length > 0 && {
      variables: variables.map(({ key, value, ...rest }) => ({
        ...rest,
        key: fill(key),
        ...(value !== undefined && { value: fill(value) }),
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
