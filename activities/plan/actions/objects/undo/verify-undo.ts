/** Checks what an undo has achieved after all of its writes, because one object can depend on another. */
import type { Attempt, AttemptResult } from '../../../attempt/handler.js';
import { isSameKey } from '../../../objects/objects.js';
import type { PriorState } from '../../../objects/prior.js';
import type { RecordedObject } from '../written-fields.js';
import { findMissingPart } from './recreate.js';
import { adviseOnRunningPods, findScaledWorkload, waitForScaledWorkloads } from './scaled-workloads.js';
import type { ScaleResult } from './scaled-workloads.js';

type Ended = Extract<AttemptResult, { kind: 'succeeded' | 'skipped' }>;

/** @throws KubeError if a read fails */
export async function verifyUndo(result: Ended, state: PriorState, attempt: Attempt): Promise<AttemptResult> {
  const recorded = state.documents.filter((one): one is RecordedObject => one.object !== null);
  const missing: string[] = [];
  for (const prior of recorded) {
    const part = await findMissingPart(prior, attempt);
    if (part !== undefined) missing.push(part);
  }
  const open = await waitForWorkloads(recorded, state, attempt);
  const message = [...open.map((one) => one.message), ...missing, result.message].join('; ');
  if (open.some(({ kind }) => kind === 'running')) {
    const advice = adviseOnRunningPods(attempt);
    return { kind: 'failed', reason: 'StillRunning', message: `${message}; ${advice}`, effect: 'Done' };
  }
  if (result.kind === 'skipped') return { ...result, message };
  if (missing.length > 0) return { kind: 'skipped', reason: 'PartlyRestored', message };
  const stopUnconfirmed = open.flatMap((one) => (one.kind === 'unconfirmed' ? [one.place] : []));
  return {
    kind: 'succeeded',
    message,
    ...(open.some(({ kind }) => kind === 'late') && { isUnproven: true }),
    ...(stopUnconfirmed.length > 0 && { outputs: { stopUnconfirmed } }),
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
