import { WORK_NOT_UNDONE } from '../../../api/plan/undo/job-work.js';
import { ONLY_SKIPPED } from '../../../api/plan/undo/report.js';
import { originalNameOf } from '../../../api/plan/runs/copy-name.js';
import { mayLackLaterRuns } from '../../../api/plan/reasons/properties.js';
import {
  hasEffects,
  listUnobservedPositions,
  mayHaveLeftCommand,
  mayDeleteKept,
  mayHaveUnobserved,
  mayUndoStepRun,
} from '../../../api/plan/undo/effects.js';
import { SKIP_ALL, skipsAll } from '../../../api/plan/effects/skip-all.js';
import { idempotencyKey, nestedExecutionName } from '../../../api/plan/naming.js';
import { isTerminalExecution } from '../../../api/core/phase.js';
import type { DRPlanExecution, DRPlanExecutionSpec } from '../../../api/plan/types.js';
import { undoneUid, effectOwnerOf } from '../../../workflows/plan/contract.js';
import type { NestedRef, NestedState, NestedTask } from '../../../workflows/plan/contract/bridge.js';
import { findCondition } from '../../core/status/conditions.js';
import type { CachedExecution } from '../types.js';
import { findLastPart, mayBeLostWithSite } from './earlier-run.js';
import { isNestedExecutionOf, executionNameTaken, readStopOptions } from './objects.js';
import type { NestedObjects } from './objects.js';
import {
  nestedFailedState,
  describeCommandHint,
  formatNestedExecution,
  nestedExecutionRef,
  nestedWaitingState,
  skippedState,
} from './outcome.js';
import { cleanUpReasonOf, hasDrillLeftovers, hasLeftOnlyRequests, isFencedDrill } from '../drill/result.js';
import { awaitsOtherCluster, IN_OTHER_CLUSTER } from '../../../api/plan/undo/other-cluster.js';
import { MAX_ACCEPT_ENTRIES } from '../../../api/plan/consent.js';

/** The progress or result of undoing one nested execution. */
type UndoResult =
  /** The undo is still in progress, or has failed. */
  | { kind: 'state'; state: NestedState }
  | { kind: 'nothing' }
  /** Another execution has already reverted it. */
  | { kind: 'already'; message: string }
  | { kind: 'undone'; message: string; revert: DRPlanExecution }
  | { kind: 'partly'; message: string; unaccepted?: string[] | undefined }
  /** All is undone but what the user has skipped. */
  | { kind: 'skipped'; message: string }
  /** All is undone but the work of Jobs without a rollback. */
  | { kind: 'work'; message: string }
  /** A drill has undone all but its requests without a rollback. */
  | { kind: 'irreversible'; message: string }
  | { kind: 'elsewhere'; message: string }
  | { kind: 'gone'; message: string };

/**
 * Advances the undo of a Plan action by one step. Each execution that the action created is reverted in turn, newest
 * first. There are several if a user retried the action.
 */
export async function pollNestedUndo(objects: NestedObjects, request: NestedTask): Promise<NestedState> {
  const results: Exclude<UndoResult, { kind: 'state' }>[] = [];
  // An action that was interrupted in a later round has not recorded that round.
  for (let round = lastRound(request) + 1; round >= 0; round -= 1) {
    const undo = await undoRound(objects, request, round);
    if (undo.kind === 'state') return undo.state;
    results.push(undo);
  }
  if (await mayHideRetry(objects, request)) results.push({ kind: 'partly', message: RETRY_IN_DOUBT });
  return combineUndoResults(results);
}

const RETRY_IN_DOUBT =
  'the lost site may have run or retried the plan without a record, which no revert can undo; check its targets';

/** A retry starts another execution, which is lost with the site if no copy has it (S10.6). */
async function mayHideRetry(objects: NestedObjects, request: NestedTask): Promise<boolean> {
  const { run, forward } = request.task;
  if (forward === undefined || forward.phase === 'Succeeded') return false;
  const { chain } = run.target ?? run;
  const wasCarried = chain?.restored === true && chain.lost === true;
  const target = run.target && (await objects.find(run, run.target.name));
  if (!wasCarried && !mayLackLaterRuns(target?.status?.reason)) return false;
  return (await findRound(objects, request, lastRound(request))).found?.status?.phase !== 'Succeeded';
}

async function findRound(
  objects: NestedObjects,
  { task }: NestedTask,
  round: number,
): Promise<{ name: string; found: CachedExecution | undefined }> {
  const { run, at } = task;
  const undone = run.target ?? run;
  const key = idempotencyKey({ uid: undoneUid(run), at, direction: 'forward', round });
  const name = nestedExecutionName({ executionName: effectOwnerOf(undone).name, actionName: task.name, key });
  const found = await objects.find(run, name, { orCopy: true });
  return { name, found: found !== undefined && isNestedExecutionOf(found, undone, key) ? found : undefined };
}

const lastRound = ({ task }: NestedTask): number => task.forward?.round ?? 0;

async function undoRound(objects: NestedObjects, request: NestedTask, round: number): Promise<UndoResult> {
  const { task, stop = false } = request;
  const stopOptions = readStopOptions(request);
  const { run, forward } = task;
  const { name, found } = await findRound(objects, request, round);
  if (found === undefined) {
    // Earlier rounds that failed may never have created an execution.
    const recorded = originalNameOf(forward?.outputs?.planExecutionRef?.name ?? '') === name;
    const lost = round === lastRound(request) && forward?.effect === 'Done' && forward.outputs === undefined;
    if (!recorded && !lost && !mayBeLostWithSite(task, round)) return { kind: 'nothing' };
    const message = `execution "${name}" no longer exists, so its changes cannot be undone automatically`;
    return { kind: 'gone', message };
  }
  const nested = await findLastPart(objects, run, found);
  if (nested === undefined)
    return {
      kind: 'gone',
      message: `the execution that continued "${name}" no longer exists, so their changes cannot be undone automatically`,
    };
  if (!isTerminalExecution(nested.status?.phase)) {
    await objects.cancel(run, nested, stopOptions);
    return { kind: 'state', state: nestedWaitingState(nested) };
  }
  const own = await findRevert(objects, request, round);
  if (own.revert === undefined) {
    const hasAttempts = run.target?.attempts !== undefined && (await objects.hasAttempts(nested));
    const settled =
      refuseBlindRollback(objects, nested, request) ??
      (hasAttempts ? undefined : findEarlierUndo(nested, request));
    if (settled !== undefined) return settled;
    if (stop) {
      return {
        kind: 'state',
        state: nestedFailedState({ reason: 'Cancelled', message: 'not undone' }, 'Unknown'),
      };
    }
    if (own.taken)
      return { kind: 'state', state: nestedFailedState(executionNameTaken(own.name), 'Unknown') };
    const nesting = { isFollowed: task.isFollowed };
    const created = await objects.create(task, { ...own, nesting, spec: buildRevertSpec(nested, request) });
    return {
      kind: 'state',
      state: 'reason' in created ? nestedFailedState(created, 'Unknown') : nestedWaitingState(created),
    };
  }
  if (!isTerminalExecution(own.revert.status?.phase)) {
    if (stop) await objects.cancel(run, own.revert, stopOptions);
    return { kind: 'state', state: nestedWaitingState(own.revert) };
  }
  return evaluateRevert(nested, own.revert);
}

/** Returns the result for an execution that needs no revert. */
function findEarlierUndo(nested: DRPlanExecution, { task }: NestedTask): UndoResult | undefined {
  const { status } = nested;
  if (task.run.target?.undoUnknown === true && mayHaveUnobserved(status)) return undefined;
  if (mayDeleteKept(task.run.accept, status)) return undefined;
  const subject = formatNestedExecution(nested);
  if (cleanUpReasonOf(status) === 'RequestsNotUndone')
    return { kind: 'irreversible', message: `${subject} sent requests without a rollback` };
  const work = findRemainingWork(nested, status?.revertedBy === undefined ? 'RolledBack' : 'FullyReverted');
  if (work !== undefined && (status?.revertedBy !== undefined || !hasEffects(status))) return work;
  if (status?.revertedBy !== undefined) {
    const full = findCondition(status.conditions, 'FullyReverted');
    return full?.status === 'False'
      ? {
          kind: full.reason === ONLY_SKIPPED ? 'skipped' : 'partly',
          message: `${subject} was partially reverted: ${full.message}`,
        }
      : { kind: 'already', message: `${subject} was reverted by "${status.revertedBy.name}"` };
  }
  // A revert that was lost after its last step has left the plan Executed.
  if (status?.phase === 'Succeeded' && status.undone !== undefined && !isFencedDrill(status))
    return undefined;
  return (isFencedDrill(status) && !hasDrillLeftovers(status)) || !hasEffects(status)
    ? { kind: 'nothing' }
    : undefined;
}

function findRemainingWork(
  nested: DRPlanExecution,
  type: 'RolledBack' | 'FullyReverted',
  { status }: DRPlanExecution = nested,
): UndoResult | undefined {
  const undo = findCondition(status?.conditions, type);
  if (undo?.reason !== WORK_NOT_UNDONE) return undefined;
  return {
    kind: 'work',
    message: `${formatNestedExecution(nested)} has Jobs without a rollback: ${undo.message}`,
  };
}

/** Stops an automatic rollback that would undo the earlier actions while one of the nested plan stays in effect (S9.5, S11.5). */
function refuseBlindRollback(
  objects: NestedObjects,
  nested: DRPlanExecution,
  { task: { run } }: NestedTask,
): UndoResult | undefined {
  if (run.operation === 'Revert') return undefined;
  const refuse = (why: string, ref?: NestedRef): UndoResult => {
    const message = `${formatNestedExecution(nested)} ${why}, then revert "${run.name}"`;
    return {
      kind: 'state',
      state: nestedFailedState({ reason: 'UndoFailed', message }, ref && 'Unknown', ref),
    };
  };
  // If the action gave up that execution, its reference does not show how it has ended.
  if (mayHaveLeftCommand(nested.status))
    return refuse('has a command that may still be running, or would start again; check it', {
      ...nestedExecutionRef(nested),
      commandMayRun: true,
    });
  if (
    run.runMode === 'Drill' ||
    (listUnobservedPositions(nested.status).length === 0 && objects.listUnobserved(nested).length === 0)
  )
    return undefined;
  return refuse('has actions that may have run after its last known status; check them');
}

async function findRevert(
  objects: NestedObjects,
  { task }: NestedTask,
  round: number,
): Promise<{ name: string; key: string; revert?: CachedExecution; taken: boolean }> {
  const { run, at } = task;
  const key = idempotencyKey({ uid: run.uid, at, direction: 'undo', round });
  const name = nestedExecutionName({ executionName: run.name, actionName: task.name, key });
  const found = await objects.find(run, name);
  if (found === undefined) return { name, key, taken: false };
  return isNestedExecutionOf(found, run, key)
    ? { name, key, revert: found, taken: false }
    : { name, key, taken: true };
}

function buildRevertSpec(nested: DRPlanExecution, { task }: NestedTask): DRPlanExecutionSpec {
  return {
    planRef: nested.spec.planRef,
    operationType: 'Revert',
    revertExecutionRef: nested.metadata.name,
    // An unfenced drill may have started a real run.
    runMode:
      task.run.runMode === 'Drill'
        ? nested.spec.runMode
        : (task.run.runMode as DRPlanExecutionSpec['runMode']),
    undoUnknown: task.run.target?.undoUnknown,
    accept: task.run.accept,
    // A rollback returns to the state before its own run, so it keeps what was there.
    ...(task.run.target?.attempts !== undefined && { allAttempts: true }),
    ...(skipsAll(task.run.target?.skip) && {
      skipActions: [SKIP_ALL],
      reason: `part of execution "${task.run.name}", which leaves all changes in place`,
    }),
  };
}

/** Maps a finished Revert to the undo result for its target. */
function evaluateRevert(nested: DRPlanExecution, revert: DRPlanExecution): UndoResult {
  const { phase, reason, message = '', unaccepted } = revert.status ?? {};
  if (phase === 'Succeeded') {
    const full = findCondition(revert.status?.conditions, 'FullyReverted');
    if (awaitsOtherCluster(revert.status?.stageStatuses))
      return {
        kind: 'elsewhere',
        message: `${formatNestedExecution(nested)} has objects in another cluster; ${describeCommandHint(revert.metadata)}`,
      };
    const work = findRemainingWork(nested, 'FullyReverted', revert);
    if (work !== undefined) return work;
    return full?.status === 'False'
      ? {
          kind:
            isFencedDrill(nested.status) && hasLeftOnlyRequests(revert.status?.stageStatuses)
              ? 'irreversible'
              : full.reason === ONLY_SKIPPED
                ? 'skipped'
                : 'partly',
          message: `${formatNestedExecution(nested)} was partially reverted: ${full.message}`,
          ...(unaccepted !== undefined && { unaccepted }),
        }
      : {
          kind: 'undone',
          message: `${formatNestedExecution(nested)} was reverted by "${revert.metadata.name}"`,
          revert,
        };
  }
  // Another execution reverted the target before this Revert started.
  if (reason === 'AlreadyReverted') return { kind: 'already', message };
  if (reason === 'NothingToUndo') return { kind: 'nothing' };
  const why = `reverting ${formatNestedExecution(nested)} by "${revert.metadata.name}" ended ${phase ?? ''}: ${reason ?? ''}: ${message}; ${describeCommandHint(revert.metadata)}`;
  const state = nestedFailedState({ reason: 'UndoFailed', message: why }, 'Unknown', {
    ...nestedExecutionRef(revert),
    ...(mayUndoStepRun(revert.status?.stageStatuses) && { commandMayRun: true }),
  });
  return { kind: 'state', state: withUnaccepted(state, unaccepted) };
}

/** The outer revert asks for the consent that the nested one lacks, and passes it on. */
function withUnaccepted(state: NestedState, unaccepted: string[] = []): NestedState {
  if (state.kind !== 'ended' || unaccepted.length === 0) return state;
  return { ...state, outcome: { ...state.outcome, outputs: { ...state.outcome.outputs, unaccepted } } };
}

function combineUndoResults(results: readonly Exclude<UndoResult, { kind: 'state' }>[]): NestedState {
  const messages = (kind: UndoResult['kind']): string[] =>
    results.flatMap((end) => (end.kind === kind && 'message' in end ? [end.message] : []));
  const gone = messages('gone');
  const elsewhere = messages('elsewhere');
  if (elsewhere.length > 0) return skippedState(IN_OTHER_CLUSTER, [...elsewhere, ...gone].join('; '));
  if (gone.length > 0) return skippedState('ExecutionGone', gone.join('; '));
  const partly = messages('partly');
  const unaccepted = results.flatMap((end) => (end.kind === 'partly' ? (end.unaccepted ?? []) : []));
  if (partly.length > 0)
    return withUnaccepted(
      skippedState('NotFullyReverted', partly.join('; ')),
      unaccepted.slice(0, MAX_ACCEPT_ENTRIES),
    );
  const irreversible = messages('irreversible');
  if (irreversible.length > 0) return skippedState('NoRollback', irreversible.join('; '));
  const work = messages('work');
  const left = [...messages('skipped'), ...work];
  if (left.length > work.length)
    return skippedState(work.length > 0 ? 'NotFullyReverted' : ONLY_SKIPPED, left.join('; '));
  if (work.length > 0)
    return {
      kind: 'ended',
      outcome: { phase: 'Succeeded', reason: WORK_NOT_UNDONE, message: work.join('; ') },
    };
  const last = results.find((end) => end.kind === 'undone');
  if (last !== undefined) {
    return {
      kind: 'ended',
      outcome: {
        phase: 'Succeeded',
        message: messages('undone').join('; '),
        outputs: { planExecutionRef: nestedExecutionRef(last.revert) },
      },
    };
  }
  const already = messages('already');
  return already.length > 0
    ? skippedState('AlreadyUndone', already.join('; '))
    : skippedState('NothingToUndo', 'the nested plan made no changes that can be undone');
}
