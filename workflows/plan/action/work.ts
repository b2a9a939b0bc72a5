/** Takes an action of a workflow, or a batch of per-cluster actions, from Pending to its terminal phase. */
import { CancellationScope } from '@temporalio/workflow';
import { isTerminalItem } from '../../../api/core/phase.js';
import { timeLimitOf } from '../../../api/plan/outage.js';
import { progressOf } from '../../../api/plan/progress.js';
import { withBodyExcerpt } from '../../../api/plan/snapshot/body-excerpt.js';
import type { ActionInput, WorkflowInput } from '../../../api/plan/snapshot/run.js';
import { buildForwardViews } from '../../../api/plan/snapshot/views.js';
import { hasSucceededBefore } from '../../../api/plan/steering/attempts.js';
import type { ActionOutputs, ActionStatus, WorkflowExecutionStatus } from '../../../api/plan/types.js';
import { positionOf } from '../../../api/plan/undo/undo.js';
import { now, markSkipped } from '../../core/outcome.js';
import type { Cause } from '../../core/outcome.js';
import type { RefreshSignals } from '../../core/refresh-signals.js';
import { executeAction, actionTaskFields } from './action.js';
import type { Approvals } from '../stage/approvals.js';
import { runClusterBatch } from './cluster-batch.js';
import type { RunBounds, RunIdentity } from '../contract.js';
import type { ActionOutcome, ActionTask } from '../contract/tasks.js';
import { abandonedOutcome, cancelOrAbandon, detachStatus } from './give-up.js';
import { showUnreachable } from './notes.js';
import { applyOutcome, isLeftOut, tolerateFailure, withLostCommand } from './outcome.js';
import type { SealStore } from '../seals/seal-store.js';
import type { ActionControls } from './series.js';
import type { ActionSteering } from '../stage/steering.js';
import type { WriteGuard } from '../stage/write-guard.js';

/** The context for running one of a stage's workflows. */
export interface WorkflowRunner extends Pick<ActionControls, 'shield' | 'sites'> {
  run: RunIdentity;
  stage: number;
  index: number;
  input: WorkflowInput;
  /** Mutated in place. Call `changed` after every change. */
  status: WorkflowExecutionStatus;
  /** By position, the outputs of the actions whose status has only an excerpt of the response body (S3.61). */
  wholeOutputs: Map<number, ActionOutputs>;
  bounds: RunBounds;
  /** Marks the workflow as changed, and optionally one of its actions. */
  changed: (action?: number) => void;
  approvals: Approvals;
  steering: ActionSteering;
  guard: WriteGuard;
  refreshes: RefreshSignals;
  vouchers: SealStore;
  /** How many more actions the run can gain from clusters that are not resolved yet. */
  clustersLeft: () => number;
  /** Allocates the next number in the stage's completion order. */
  nextOrder: () => number;
  /** Returns the cause once the scope is cancelled. */
  stopCause: () => Cause;
}

const positionIn = ({ stage, index }: WorkflowRunner, action: number): string =>
  positionOf({ stage, workflow: index, action });

export const findUserSkip = (runner: WorkflowRunner, index: number): Cause | undefined =>
  runner.steering.findSkip(positionIn(runner, index));

interface WorkToStart {
  index: number;
  batch: readonly number[];
  parent: CancellationScope;
  interruption: () => Cause;
  release: () => void;
}

/** Starts an action or a batch in scopes of its own, so that a user can skip it. */
export function startWork(
  runner: WorkflowRunner,
  { index, batch, parent, interruption, release }: WorkToStart,
): Promise<void> {
  const { steering, sites } = runner;
  const statuses = runner.status.actionStatuses ?? [];
  const action = runner.input.actions[index];
  const scope = steering.openScope(
    positionIn(runner, index),
    parent,
    action?.type === 'Wait' && action.interruptible,
  );
  const shield = new CancellationScope({ parent: runner.shield, cancellable: true });
  const listRunning = (): [number, ActionStatus][] =>
    (batch.length === 0 ? [index] : batch).flatMap((at) =>
      statuses[at]?.phase === 'Running' ? [[at, statuses[at]]] : [],
    );
  const controls: ActionControls = {
    shield,
    sites,
    showUnreachable(target) {
      for (const [at, own] of listRunning()) {
        showUnreachable(own, target);
        runner.changed(at);
      }
    },
  };
  const abandon = (): void => {
    for (const [at, own] of listRunning()) {
      statuses[at] = detachStatus(own);
      finishAction(runner, at, abandonedOutcome(own), interruption);
    }
    release();
  };
  const ended = scope.run(() =>
    batch.length === 0
      ? runAction(runner, index, controls, interruption)
      : runBatch(runner, batch, controls, interruption),
  );
  steering.track({
    listRunning: () => listRunning().map(([at, { name }]) => ({ position: positionIn(runner, at), name })),
    isCutOff: () => listRunning().some(([, { unreachable }]) => (unreachable?.kind ?? 'Host') !== 'Host'),
    giveUp: () => cancelOrAbandon([scope, shield], () => listRunning().length === 0, abandon),
  });
  return ended;
}

async function runBatch(
  runner: WorkflowRunner,
  batch: readonly number[],
  controls: ActionControls,
  interruption: () => Cause,
): Promise<void> {
  const begun = batch.map((index) => ({ index, ...beginAction(runner, index) }));
  const isHeld = begun.some(({ action }) => runner.guard.holds(action));
  const refusal = isHeld ? await runner.guard.check(controls) : undefined;
  if (refusal !== undefined) {
    for (const { index, task } of begun) finishAction(runner, index, notStarted(task, refusal), interruption);
    return;
  }
  await runClusterBatch({
    controls,
    bounds: runner.bounds,
    vouchers: runner.vouchers,
    clustersLeft: runner.clustersLeft,
    failFast: runner.input.failurePolicy === 'FailFast',
    interruption,
    gate: runner.steering.gate,
    actions: begun.map(({ index, action, own, task }) => ({
      input: action,
      status: own,
      task,
      changed: () => runner.changed(index),
      ended: (outcome) => finishAction(runner, index, outcome, interruption),
    })),
  });
}

const notStarted = ({ round }: ActionTask, cause: Cause): ActionOutcome => ({
  phase: 'Failed',
  ...cause,
  effect: 'None',
  round,
  retryCount: 0,
});

async function runAction(
  runner: WorkflowRunner,
  index: number,
  controls: ActionControls,
  interruption: () => Cause,
): Promise<void> {
  const { action, own, task } = beginAction(runner, index);
  const refusal = runner.guard.holds(action) ? await runner.guard.check(controls) : undefined;
  if (refusal !== undefined) return finishAction(runner, index, notStarted(task, refusal), interruption);
  // The client that undid a repeated write may do so again.
  let expiresWrites = action.resume?.repeats === true && action.capture;
  const outcome = await executeAction({
    input: action,
    task,
    controls,
    bounds: runner.bounds,
    approvals: runner.approvals,
    refreshes: runner.refreshes,
    report: (message, outputs, unreachable) => {
      Object.assign(own, { message, unreachable });
      if (outputs !== undefined) own.outputs = outputs;
      expiresWrites ||= (outputs?.approval ?? outputs?.planExecutionRef?.waitingFor) !== undefined;
      runner.changed(index);
    },
  });
  if (expiresWrites) runner.guard.expire();
  if (runner.status.actionStatuses?.[index] === own) runner.vouchers.addEffectSeal(task.at, outcome);
  finishAction(runner, index, outcome, interruption);
}

function beginAction(
  runner: WorkflowRunner,
  index: number,
): { action: ActionInput; own: ActionStatus; task: ActionTask } {
  const { input, status } = runner;
  const written = input.actions[index];
  const own = status.actionStatuses?.[index];
  if (written === undefined || own === undefined) throw new Error(`no action ${index}`);
  const action = { ...written, ...written.emergency, resume: resumeOf(runner.run, written, own) };
  // The status of a running action has the round before its own.
  if (action.resume?.keepsKey === true) own.round = own.round ? own.round - 1 : undefined;

  if (status.paramOverrides !== undefined) own.overrides = status.paramOverrides.length;
  own.phase = 'Running';
  own.startTime = now();
  delete own.completionTime;
  delete own.unreachable;
  runner.wholeOutputs.delete(index);
  status.currentAction = action.name;
  runner.changed(index);
  return { action, own, task: buildTask(runner, index, action, own) };
}

/** A retry repeats an action, unless it asks to continue a nested plan. */
function resumeOf(
  { chain }: RunIdentity,
  { resume }: ActionInput,
  status: ActionStatus,
): ActionInput['resume'] {
  const { startTime, earlierAttempts, effect } = status;
  if (startTime === undefined) return resume;
  if (earlierAttempts?.at(-1)?.continued === true)
    return { keepsKey: false, repeats: false, mayLackRecord: effect !== 'None' };
  if (hasSucceededBefore(status) && effect === 'Done')
    return { keepsKey: false, repeats: true, reruns: true, mayLackRecord: true };
  return chain === undefined || (effect ?? 'None') === 'None'
    ? undefined
    : { mayLackRecord: false, ...resume, keepsKey: false, repeats: true };
}

function finishAction(
  runner: WorkflowRunner,
  index: number,
  outcome: ActionOutcome,
  interruption: () => Cause,
): void {
  const { status } = runner;
  const own = status.actionStatuses?.[index];
  if (own === undefined) throw new Error(`no action ${index}`);
  // It was abandoned, and has only now stopped.
  if (isTerminalItem(own.phase)) return;
  applyOutcome(own, withLostCommand(runner.input.actions[index], outcome));
  keepBodyOutOfStatus(runner, index, own);
  if (own.phase === 'Failed' && own.reason === 'Cancelled') own.reason = interruption().reason;
  const userSkip = own.phase === 'Failed' ? findUserSkip(runner, index) : undefined;
  const isGivenUp = runner.steering.isGivenUp(positionIn(runner, index));
  // As a skipped action, it would let a cancelled run succeed.
  if (userSkip !== undefined && isGivenUp && interruption().reason === 'Cancelled')
    Object.assign(own, { reason: 'Cancelled', message: `cancelled, and ${userSkip.message}` });
  else if (userSkip !== undefined) markSkipped(own, userSkip);
  if (own.effect === 'None' && isGivenUp) own.effect = 'Unknown';
  if (runner.input.actions[index]?.emergency?.tolerateFailure === true || isLeftOut(own, runner.run))
    tolerateFailure(own);
  // A step that runs again is still undone after the steps that follow it.
  const keepsOrder = (runner.run.chain !== undefined || hasSucceededBefore(own)) && own.order !== undefined;
  if (outcome.phase !== 'Skipped' && !keepsOrder) own.order = runner.nextOrder();
  status.progress = progressOf(status.actionStatuses ?? []);
  status.currentAction = status.actionStatuses?.find((other) => other.phase === 'Running')?.name;
  runner.changed(index);
}

/** Status updates and stage results stay small, because only later actions of this workflow need a long body. */
function keepBodyOutOfStatus(
  { input, wholeOutputs }: WorkflowRunner,
  index: number,
  own: ActionStatus,
): void {
  const { outputs } = own;
  if (outputs === undefined || input.actions[index]?.storesBody === true) return;
  own.outputs = withBodyExcerpt(outputs);
  if (own.outputs !== outputs) wholeOutputs.set(index, outputs);
}

const withWholeBodies = ({ status, wholeOutputs }: WorkflowRunner): ActionStatus[] =>
  (status.actionStatuses ?? []).map((own, index) => {
    const outputs = own.outputs === undefined ? undefined : wholeOutputs.get(index);
    return outputs === undefined ? own : { ...own, outputs };
  });

function buildTask(
  runner: WorkflowRunner,
  index: number,
  action: ActionInput,
  own: ActionStatus,
): ActionTask {
  return {
    run: runner.run,
    at: { stage: runner.stage, workflow: runner.index, action: index },
    direction: 'forward',
    // A manual retry follows a definite failure, so it starts a new round (S3.8).
    round: own.round === undefined ? 0 : own.round + 1,
    ...actionTaskFields(action),
    resume: action.resume,
    limitMs: action.emergency && timeLimitOf(action),
    ...(runner.status.paramOverrides !== undefined && { overrides: runner.status.paramOverrides }),
    ...buildForwardViews(action, withWholeBodies(runner), index),
    lean: true,
  };
}
