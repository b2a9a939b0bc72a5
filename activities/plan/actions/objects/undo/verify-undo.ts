/** Checks what an undo has achieved after all of its writes, because one object can depend on another. */
import { keyOf } from '../../../../../kube/client.js';
import type { KubeObject } from '../../../../../kube/object.js';
import type { Attempt, AttemptResult } from '../../../attempt/handler.js';
import type { ObjectTask } from '../../../objects/object-task.js';
import { getObjectIfServed, isSameKey, toServedKey } from '../../../objects/objects.js';
import type { PriorState } from '../../../objects/prior.js';
import { objectErrorToResult } from '../object-errors.js';
import type { RecordedObject } from '../written-fields.js';
import { isAwaitingDependents, listPodsToAwait, waitForDeletedWorkloads } from './deleted-workloads.js';
import { findMissingPart } from './recreate.js';
import {
  adviseOnRunningPods,
  findScaledWorkload,
  findStoppedWorkload,
  waitForScaledWorkloads,
} from './scaled-workloads.js';
import type { ScaleResult } from './scaled-workloads.js';
import { unproven } from '../../../../../api/core/warning.js';

type Ended = Extract<AttemptResult, { kind: 'succeeded' | 'skipped' }>;

/** @throws KubeError if a read fails */
export async function verifyUndo(result: Ended, state: PriorState, attempt: Attempt): Promise<AttemptResult> {
  const recorded = state.documents.filter((one): one is RecordedObject => one.object !== null);
  const missing: string[] = [];
  for (const prior of recorded) {
    const part = await findMissingPart(prior, attempt);
    if (part !== undefined) missing.push(part);
  }
  return concludeUndo(result, { open: await waitForWorkloads(recorded, state, attempt), missing }, attempt);
}

/**
 * Gives a custom rollback the waits of the automatic undo. It reads what is left to wait for, so it also serves after
 * a lost attempt.
 *
 * @param act performs or settles the tasks
 */
export async function withRollbackWaits(
  act: () => Promise<AttemptResult>,
  tasks: readonly ObjectTask[],
  attempt: Attempt,
): Promise<AttemptResult> {
  const { workloadWaitMs } = attempt.task;
  if (workloadWaitMs === undefined) return act();
  const deletions = tasks.filter(({ operation }) => operation === 'Delete');
  const awaitedPods: KubeObject[] = [];
  try {
    for (const { object } of deletions)
      awaitedPods.push(...(await listPodsToAwait(keyOf(object), attempt)).pods);
  } catch (error) {
    return objectErrorToResult(error, undefined, attempt, 'Unknown');
  }
  const result = await act();
  if (result.kind !== 'succeeded' && result.kind !== 'skipped') return result;
  try {
    const deletedWorkloads = [];
    for (const { object } of deletions) {
      const found = await getObjectIfServed(attempt.kube, keyOf(object), attempt.signal);
      if (found !== undefined && isAwaitingDependents(found))
        deletedWorkloads.push({ key: toServedKey(keyOf(object), found), uid: found.metadata.uid ?? '' });
    }
    const failure = await waitForDeletedWorkloads({ attempt, deletedWorkloads, awaitedPods });
    if (failure !== undefined)
      return { kind: 'failed', reason: failure.reason, message: failure.message, effect: 'Done' };
    const stopped = tasks.flatMap((task) => findStoppedWorkload(task) ?? []);
    const open = await waitForScaledWorkloads(stopped, workloadWaitMs, attempt);
    return open.length === 0 ? result : concludeUndo(result, { open, missing: [] }, attempt);
  } catch (error) {
    return objectErrorToResult(error, undefined, attempt, 'Done');
  }
}

function concludeUndo(
  result: Ended,
  { open, missing }: { open: readonly ScaleResult[]; missing: readonly string[] },
  attempt: Attempt,
): AttemptResult {
  const message = [...open.map((one) => one.message), ...missing, result.message].filter(Boolean).join('; ');
  if (open.some(({ kind }) => kind === 'running')) {
    const advice = adviseOnRunningPods(attempt);
    return { kind: 'failed', reason: 'StillRunning', message: `${message}; ${advice}`, effect: 'Done' };
  }
  if (result.kind === 'skipped') return { ...result, message };
  if (missing.length > 0) return { kind: 'skipped', reason: 'PartlyRestored', message };
  const stopUnconfirmed = open.flatMap((one) => (one.kind === 'unconfirmed' ? [one.place] : []));
  return {
    ...(attempt.custom === true && result),
    kind: 'succeeded',
    message,
    ...(open.some(({ kind }) => kind === 'late') && { isUnproven: unproven('NoEvidence.undo') }),
    ...(stopUnconfirmed.length > 0 && { outputs: { ...result.outputs, stopUnconfirmed } }),
  };
}

async function waitForWorkloads(
  recorded: readonly RecordedObject[],
  { after }: PriorState,
  attempt: Attempt,
): Promise<ScaleResult[]> {
  const { workloadWaitMs, awaitsOnlyStops } = attempt.task;
  if (workloadWaitMs === undefined) return [];
  const scaled = recorded.flatMap((prior) => {
    const written = after.find(({ key }) => isSameKey(key, prior.key));
    return findScaledWorkload(prior, written) ?? [];
  });
  const awaited = scaled.filter(({ stops }) => stops || awaitsOnlyStops !== true);
  return waitForScaledWorkloads(awaited, workloadWaitMs, attempt);
}
