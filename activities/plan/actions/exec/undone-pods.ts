/** The pods in which a rollback has succeeded although it failed in others. The next revert leaves them out (S11.16). */
import type { ExecAction } from '../../../../api/plan/actions/exec.js';
import { positionOf } from '../../../../api/plan/undo/undo.js';
import type { Attempt } from '../../attempt/handler.js';
import { nameStepRecord, type StepRecordKey } from '../../objects/step-records.js';
import type { PodOutcome } from './command-result.js';

const STORE_MS = 5000;

/** Undefined unless the attempt is a rollback that changes selected pods. */
function findKey(
  { pod, until, readOnly }: ExecAction,
  { task: { run, at }, undoneAction }: Attempt,
): StepRecordKey | undefined {
  if (undoneAction === undefined || pod.selector === undefined || until !== undefined || readOnly === true)
    return undefined;
  return { run, at, name: nameStepRecord('undone', (run.target ?? run).uid, positionOf(at)) };
}

/** @throws KubeError */
export async function readUndonePods(exec: ExecAction, attempt: Attempt): Promise<string[]> {
  const key = findKey(exec, attempt);
  const found = key && (await attempt.stores?.records.read<string[]>(key, attempt.signal));
  return found?.kind === 'sealed' ? found.value : [];
}

/** Never throws: without the record, the next revert runs in all pods again. */
export async function storeUndonePods(
  exec: ExecAction,
  outcomes: readonly PodOutcome[],
  attempt: Attempt,
): Promise<void> {
  const [key, records] = [findKey(exec, attempt), attempt.stores?.records];
  const value = outcomes.filter(({ result }) => result.kind === 'succeeded').map(({ pod }) => pod);
  if (key === undefined || records === undefined || [0, outcomes.length].includes(value.length)) return;
  const signal = AbortSignal.timeout(STORE_MS);
  try {
    const found = await records.read(key, signal);
    if (found.kind !== 'untrusted') await records.write(key, { value, version: found.version }, signal);
  } catch (error) {
    attempt.log.warn({ err: error }, 'failed to record the pods of a rollback');
  }
}
