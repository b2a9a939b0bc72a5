import type { Refusal } from '../../../api/core/refusal.js';
import { buildContinuationSpec, decisionNeeded, hasUndoBegun } from '../../../api/plan/continuation.js';
import { MAX_NESTING } from '../../../api/plan/order/nesting.js';
import { isTerminalExecution } from '../../../api/core/phase.js';
import { renderString } from '../../../api/plan/template/render.js';
import type { RenderScope } from '../../../api/plan/template/render.js';
import type { Action, DRPlanExecution, DRPlanExecutionSpec } from '../../../api/plan/types.js';
import { checkName } from '../../../api/plan/validate/names.js';
import type { RunIdentity } from '../../../workflows/plan/contract.js';
import type { NestedRef, NestedState, NestedTask } from '../../../workflows/plan/contract/bridge.js';
import { findEarlierRun } from './earlier-run.js';
import { identifyNestedRun } from './identity.js';
import { isNestedExecutionOf, executionNameTaken, buildNesting, readStopOptions } from './objects.js';
import type { NestedObjects, StopOptions } from './objects.js';
import { nestedExecuteOutcome, nestedFailedState, nestedWaitingState } from './outcome.js';
import { isUndoRisk } from '../../../api/plan/consent.js';
import { listAcceptedRisks } from '../../../api/plan/actions/action-scope.js';
import { listFixedNestedParams } from '../../../api/plan/hosts/given-hosts.js';

/**
 * Advances the Execute of a nested plan by one step: creates its execution, reports that it is still running, or
 * reports its outcome.
 */
export async function pollNestedExecute(
  objects: NestedObjects,
  request: NestedTask,
  action: Action,
  scope: RenderScope,
): Promise<NestedState> {
  const { task, known } = request;
  const stopOptions = readStopOptions(request);
  const { stop } = stopOptions;
  const { run } = task;
  const { name, key } = identifyNestedRun(task);
  const found = await objects.find(run, name);
  if (found !== undefined && isNestedExecutionOf(found, run, key))
    return followExecution(objects, run, found, stopOptions);
  if (known?.uid !== undefined && known.name === name)
    return handleDeletedExecution(objects, run, { ...known, uid: known.uid }, stopOptions);
  if (found !== undefined) return nestedFailedState(executionNameTaken(name));

  const spec = buildNestedSpec(action, scope, task);
  const uid = await objects.findUidInHistory(run, spec.planRef, name);
  // A lost attempt created the execution, and it has since been deleted. An action never runs its plan twice.
  if (uid !== undefined)
    return handleDeletedExecution(
      objects,
      run,
      { name, uid, plan: spec.planRef, phase: 'Unknown' },
      stopOptions,
    );
  const earlier = await findEarlierRun(objects, task);
  if (earlier.kind === 'lost')
    return nestedFailedState(
      decisionNeeded(
        task,
        `the execution of plan "${spec.planRef}" that it may have started no longer exists`,
      ),
    );
  if (
    earlier.kind === 'found' &&
    !['Failed', 'Cancelled'].includes(earlier.execution.status?.phase ?? '') &&
    !hasUndoBegun(earlier.execution)
  )
    return followExecution(objects, run, earlier.execution, stopOptions);
  if (stop) return nestedFailedState({ reason: 'Cancelled', message: 'no execution was created' });
  const refusal = checkPlanName(run, spec) ?? checkFenced(run, spec) ?? checkNesting(task, spec.planRef);
  if (refusal !== undefined) return nestedFailedState(refusal);
  const wanted =
    earlier.kind === 'found'
      ? { spec: continueAs(earlier.execution, spec, await objects.mayWriteHere(run)) }
      : await prepareFirstRun(objects, task, { action, scope }, spec);
  const created = await objects.create(task, { name, key, ...wanted });
  return 'reason' in created ? nestedFailedState(created) : nestedWaitingState(created);
}

async function prepareFirstRun(
  objects: NestedObjects,
  task: NestedTask['task'],
  { action, scope }: { action: Action; scope: RenderScope },
  spec: DRPlanExecutionSpec,
): ReturnType<NestedObjects['adaptToDrill']> {
  const { run } = task;
  const parent = await objects.find(run, run.name);
  // A Revert's own rerun is ignored, but that of a rollback action counts.
  const requested = action.plan?.rerun ?? (run.operation === 'Execute' ? parent?.spec.rerun : undefined);
  // No revert undoes a finally stage, so its plan is still Executed from the last run.
  const mustRepeat =
    task.runPhase !== undefined ||
    task.resume?.reruns === true ||
    (parent !== undefined && objects.wasExecutedBySuperseded(parent, spec.planRef));
  const rerun = mustRepeat ? 'Allowed' : requested;
  const adapted = await objects.adaptToDrill({
    task,
    action,
    spec: { ...spec, ...(rerun !== undefined && { rerun }) },
  });
  if (spec.params === undefined) return adapted;
  const use = { ...task, snapshot: await objects.readRunSnapshot(run) };
  return {
    ...adapted,
    nesting: { ...adapted.nesting, fixedParams: listFixedNestedParams(use, action, scope) },
  };
}

const continueAs = (
  earlier: DRPlanExecution,
  { runMode, accept }: DRPlanExecutionSpec,
  mayWriteHere: boolean,
): DRPlanExecutionSpec => ({
  ...buildContinuationSpec(earlier),
  accept,
  ...(mayWriteHere && { inThisCluster: true }),
  ...(runMode === 'Emergency' && { runMode }),
});

/** Cancels the execution if requested, and reports its state. */
async function followExecution(
  objects: NestedObjects,
  run: RunIdentity,
  execution: DRPlanExecution,
  stopOptions: StopOptions,
): Promise<NestedState> {
  if (isTerminalExecution(execution.status?.phase))
    return {
      kind: 'ended',
      outcome: nestedExecuteOutcome(
        execution,
        {
          skippedCheck: await objects.findSkippedCheck(execution),
          hasFence: await objects.hasFence(execution),
        },
        run.operation === 'Execute' && run.runMode === 'Emergency',
      ),
    };
  if (stopOptions.stop) await objects.cancel(run, execution, stopOptions);
  return nestedWaitingState(execution);
}

/** Handles a deleted execution. Deletion cancels the run, and its effects can only be checked manually. */
async function handleDeletedExecution(
  objects: NestedObjects,
  run: RunIdentity,
  ref: NestedRef & { uid: string },
  stopOptions: StopOptions,
): Promise<NestedState> {
  const what = `execution "${ref.name}" of plan "${ref.plan}" was deleted`;
  if (await objects.isOpen(run, ref, stopOptions)) {
    return {
      kind: 'waiting',
      ref: { ...ref, phase: 'Deleted' },
      message: `${what}; its run has not ended yet`,
    };
  }
  const message = `${what} before it finished, which cancelled its run; its changes cannot be undone automatically: check the plan's history and the systems that the plan acts on`;
  return nestedFailedState({ reason: 'ExecutionDeleted', message }, 'Unknown', { ...ref, phase: 'Deleted' });
}

export function buildNestedSpec(
  action: Action,
  scope: RenderScope,
  task: Pick<NestedTask['task'], 'run' | 'direction'>,
): DRPlanExecutionSpec {
  const { name = '', params = [], runMode } = action.plan ?? {};
  const accept = listAcceptedRisks(task.run, { action, scope }).filter((entry) => !isUndoRisk(entry));
  return {
    ...(accept.length > 0 && { accept }),
    planRef: renderString(name, scope),
    operationType: 'Execute',
    ...(params.length > 0 && {
      params: params.map((param) => ({
        name: param.name,
        value: typeof param.value === 'string' ? renderString(param.value, scope) : param.value,
      })),
    }),
    ...modeOf(task),
    runMode: runMode ?? (task.run.runMode as NonNullable<DRPlanExecutionSpec['runMode']>),
  };
}

/** A nested plan runs in its parent's mode. The undo of a run that had a mode uses mode Rollback. */
function modeOf({
  run,
  direction,
}: Pick<NestedTask['task'], 'run' | 'direction'>): Pick<DRPlanExecutionSpec, 'mode'> {
  const given = (run.target === undefined ? run.mode : run.target.mode) as DRPlanExecutionSpec['mode'];
  const mode = direction === 'forward' ? (run.mode as typeof given) : given && 'Rollback';
  return mode === undefined ? {} : { mode };
}

/** A fenced drill starts only fenced drills (O4.5). */
function checkFenced({ fence }: RunIdentity, { runMode }: DRPlanExecutionSpec): Refusal | undefined {
  if (fence === undefined || runMode === 'Drill') return undefined;
  return {
    reason: 'DrillNotFenced',
    message: `plan.runMode is ${runMode ?? ''}, which would leave the drill's fence; remove it, or set drill: Skip on the action`,
  };
}

function checkPlanName(run: RunIdentity, { planRef }: DRPlanExecutionSpec): Refusal | undefined {
  const [problem] = checkName(planRef, 'plan.name', 'subdomain');
  if (planRef !== '' && problem === undefined) return undefined;
  return {
    reason: 'InvalidName',
    message: `plan.name ${problem?.message ?? 'is empty'}; specify a plan in namespace "${run.namespace}"`,
  };
}

/**
 * The final check for depth and cycles. Parameters can select a different plan than the one that plan validation saw.
 */
function checkNesting(task: NestedTask['task'], plan: string): Refusal | undefined {
  const { plans } = buildNesting(task);
  if (plans.includes(plan)) {
    return {
      reason: 'PlanCycle',
      message: `plan "${plan}" is already running as an ancestor of this action: ${[...plans, plan].join(' → ')}; a plan cannot be nested in itself`,
    };
  }
  if (plans.length <= MAX_NESTING) return undefined;
  return {
    reason: 'NestingTooDeep',
    message: `plan "${plan}" would be nested ${plans.length} levels deep (${[...plans, plan].join(' → ')}); at most ${MAX_NESTING} are allowed`,
  };
}
