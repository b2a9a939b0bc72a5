import { ActivityCancellationType, proxyActivities } from '@temporalio/workflow';
import { isDefaultRetry } from '../../../api/plan/actions/default-retry.js';
import type { ActionAddress, ActionInput, UndoStep } from '../../../api/plan/snapshot/run.js';
import type { ActionStatus } from '../../../api/plan/types.js';
import { hasContents } from '../../../api/plan/undo/contents.js';
import type { RecordedContents } from '../../../api/plan/undo/contents.js';
import { taskQueues } from '../../core/contract.js';
import { isPatched } from '../../core/patches.js';
import { truncateSummary } from '../../core/text.js';
import type { BridgeActivities } from '../contract/bridge.js';
import { executeAction, actionTaskFields } from '../action/action.js';
import { runClusterBatch } from '../action/cluster-batch.js';
import { undoInClusters } from './cluster-undo.js';
import type { StageRollbackInput } from '../contract.js';
import type { ActionOutcome, ActionTask, TaskSeals } from '../contract/tasks.js';
import type { SeriesSetup } from '../action/series.js';
import { createSealStore } from '../seals/seal-store.js';
import type { SealStore } from '../seals/seal-store.js';
import { isMissingUndo, MISSING_UNDO_RISK } from '../../../api/plan/undo/missing-undo.js';
import { SHARED_REVISION } from '../../../api/core/release.js';
import { IN_OTHER_CLUSTER } from '../../../api/plan/undo/other-cluster.js';
import { positionOf } from '../../../api/plan/undo/undo.js';

/** How an undo step reports progress and receives refresh signals. */
export interface UndoStepContext extends Pick<SeriesSetup, 'controls' | 'refreshes' | 'report'> {
  status: ActionStatus;
  changed: () => void;
  vouchers: SealStore;
}

/** Undoes one action with its custom rollback or the automatic inverse, or runs a rollback hook. */
export function undoStep(
  input: StageRollbackInput,
  step: UndoStep,
  context: UndoStepContext,
): Promise<ActionOutcome> {
  if (step.hook === true) return runHook(input, step, context);
  if (isMissingUndo(step)) {
    const message = `it has no undo, and ${MISSING_UNDO_RISK}; undo it by hand, then revert with --skip ${positionOf(step.at)}`;
    return Promise.resolve({ ...FAILED_UNTRIED, reason: 'NoRollback', message });
  }
  const undone = runUndo(input, step, context);
  // Runs of earlier releases go on as they began, and even the extra microtask would reorder their commands.
  const stops = step.isFollowed === true && (input.run.revision ?? 0) > SHARED_REVISION;
  return stops ? undone.then((outcome) => failIfOutOfReach(outcome, step)) : undone;
}

const FAILED_UNTRIED = { phase: 'Failed', effect: 'None', round: 0, retryCount: 0 } as const;

/** The nested run or the workspace run has been deleted, or the action ran in a cluster that Drover has left. */
const OUT_OF_REACH = ['ExecutionGone', 'RunGone', IN_OTHER_CLUSTER];

/** Such an effect stays like that of an action without an undo. */
function failIfOutOfReach(outcome: ActionOutcome, { at }: UndoStep): ActionOutcome {
  const { reason = '', message = '' } = outcome;
  if (!OUT_OF_REACH.includes(reason)) return outcome;
  const advice = `${MISSING_UNDO_RISK}, so undo it by hand, then revert with --skip ${positionOf(at)}`;
  return { ...FAILED_UNTRIED, reason, message: `${message}; ${advice}` };
}

function runUndo(
  input: StageRollbackInput,
  step: UndoStep,
  context: UndoStepContext,
): Promise<ActionOutcome> {
  const { status, changed, vouchers, ...hooks } = context;
  // A custom rollback has its own timeouts and retries.
  const { rollback, workloadWaitMs, awaitsOnlyStops } = step.input;
  const rule = withWorkloadWait(
    rollback === undefined
      ? step.input
      : {
          ...step.input,
          totalTimeoutMs: undefined,
          step: undefined,
          optional: undefined,
          perCluster: undefined,
          poll: undefined,
          ...rollback,
        },
  );
  const { bounds } = input;
  const { forward } = step;
  const sealsOf = (at: ActionAddress): TaskSeals => collectStepSeals(step, vouchers, at);
  const task: ActionTask = {
    run: input.run,
    at: step.at,
    direction: 'undo',
    round: 0,
    name: step.input.name,
    type: rule.type,
    timeoutMs: rule.timeoutMs,
    ...(rule.site !== undefined && { site: rule.site }),
    ...(rule.poll !== undefined && { poll: rule.poll }),
    ...(rule.totalTimeoutMs !== undefined && { totalTimeoutMs: rule.totalTimeoutMs }),
    ...(isDefaultRetry(rule.retry) ? {} : { retry: rule.retry }),
    ...(step.input.body !== undefined && { body: step.input.body }),
    ...overridesOf(input, step),
    passed: step.input.passed,
    runPhase: step.input.runPhase,
    seals: sealsOf(step.at),
    outputs: step.outputs,
    phases: {},
    forward,
    isFollowed: step.isFollowed,
    ...(workloadWaitMs !== undefined && { workloadWaitMs, awaitsOnlyStops }),
    ...(forward.outputs?.priorRef !== undefined && { prior: forward.outputs.priorRef }),
  };
  const deletesContents =
    step.input.readsContents === true && forward.outputs?.created?.some(hasContents) === true;
  const totalMs = bounds.undoStepMs + (workloadWaitMs ?? 0);
  const undo = (own: ActionTask): Promise<ActionOutcome> =>
    executeAction({ input: rule, task: own, bounds, totalMs, ...hooks });
  // A history that a worker of release 0.3.0 wrote can have this input without the step.
  if (deletesContents && isPatched('undo-reads-contents'))
    return findContents(task).then((contents) => undo({ ...task, contents }));
  if (rule.perCluster === undefined || forward.clusterStatuses === undefined) return undo(task);
  const { controls } = hooks;
  return undoInClusters({ input: rule, status, task, forward, bounds, totalMs, changed, sealsOf, controls });
}

/** The wait for workloads comes on top of the time that the action's writes may take. */
function withWorkloadWait(input: ActionInput): ActionInput {
  const { workloadWaitMs = 0, timeoutMs, totalTimeoutMs } = input;
  return {
    ...input,
    timeoutMs: timeoutMs + workloadWaitMs,
    ...(totalTimeoutMs !== undefined && { totalTimeoutMs: totalTimeoutMs + workloadWaitMs }),
  };
}

/** Only the bridge can read other executions. If it does not answer in time, the undo goes on without their records. */
function findContents(task: ActionTask): Promise<RecordedContents | undefined> {
  const bridge = proxyActivities<BridgeActivities>({
    taskQueue: taskQueues(task.run.cluster).bridge,
    scheduleToCloseTimeout: '1m',
    heartbeatTimeout: '8s',
    cancellationType: ActivityCancellationType.TRY_CANCEL,
    summary: truncateSummary(`records: ${task.name}`),
  });
  return bridge.findContents(task).catch(() => undefined);
}

/** An undo uses the parameters that its action ran with. A rollback hook uses the last ones. */
function overridesOf(
  { undo }: StageRollbackInput,
  { at, forward, hook }: UndoStep,
): Pick<ActionTask, 'overrides'> {
  const all = undo.status.workflowExecutions?.[at.workflow]?.paramOverrides ?? [];
  const overrides = hook === true ? all : all.slice(0, forward.overrides ?? 0);
  return overrides.length === 0 ? {} : { overrides };
}

/**
 * In a revert, the bridge seals each step. In a rollback within a run, the seals come from the workers that produced
 * the effects.
 */
function collectStepSeals(step: UndoStep, vouchers: SealStore, at: ActionAddress): TaskSeals {
  const { bodySeal } = step.input;
  const seal = at.cluster === undefined ? step.seal : step.partSeals?.[at.cluster];
  return {
    ...(bodySeal !== undefined && { body: bodySeal }),
    ...(seal !== undefined && { step: seal }),
    ...vouchers.undoSeals(at),
  };
}

/** Runs a rollback hook in the forward direction, on behalf of the undoing run. */
async function runHook(
  input: StageRollbackInput,
  step: UndoStep,
  { status, changed, vouchers: _, ...hooks }: UndoStepContext,
): Promise<ActionOutcome> {
  const { input: action, at, outputs, phases, packedPhases } = step;
  const { bounds } = input;
  const part = actionTaskFields(action);
  const task: ActionTask = {
    // For a sealed run, activities infer mode Rollback from the calling workflow's ID.
    run: input.run.seal === undefined ? { ...input.run, mode: 'Rollback' } : input.run,
    at,
    direction: 'forward',
    round: 0,
    ...part,
    ...overridesOf(input, step),
    ...(step.seal !== undefined && { seals: { ...part.seals, step: step.seal } }),
    outputs,
    phases: phases ?? Object.fromEntries(Object.entries(outputs).map(([name, view]) => [name, view.phase])),
    ...(packedPhases !== undefined && { packedPhases }),
  };
  if (action.perCluster === undefined) {
    return executeAction({ input: action, task, bounds, totalMs: bounds.undoStepMs, ...hooks });
  }
  let outcome: ActionOutcome | undefined;
  await runClusterBatch({
    actions: [{ input: action, status, task, changed, ended: (how) => (outcome = how) }],
    bounds,
    controls: hooks.controls,
    vouchers: createSealStore(),
    clustersLeft: () => Number.POSITIVE_INFINITY,
    failFast: true,
    interruption: () => ({ reason: 'Cancelled', message: 'the run was cancelled before it began' }),
  });
  if (outcome === undefined) throw new Error(`hook "${action.name}" did not end`);
  return outcome;
}
