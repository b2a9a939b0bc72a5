/**
 * Starts a command at most once, although Temporal repeats lost attempts (S11.5).
 *
 * | The worker is lost | The marker is | The next attempt |
 * |---|---|---|
 * | before it claims the command | absent | runs the command |
 * | after the claim, until the result is stored | `started` | fails with effect Unknown |
 * | after Kubernetes has refused the command | `released` | runs the command |
 * | after the result is stored | `ended` | returns that result |
 */
import { MAX_UNCONFIRMED_STOPS } from '../../../../api/plan/schema/outage.js';
import { formatTruncatedList } from '../../../../api/core/text.js';
import { positionOf } from '../../../../api/plan/undo/undo.js';
import type { PermanentFailure } from '../../../core/attempt-failure.js';
import { withDeclaredOutputs } from '../../attempt/declared-outputs.js';
import { refuseAction } from '../../attempt/failure.js';
import type { Attempt, AttemptResult } from '../../attempt/handler.js';
import { nameStepRecord } from '../../objects/step-records.js';
import { describeContainerPlace } from './command-result.js';
import type { PreparedCommand } from './command.js';
import { hasEffect, runCommand } from './command.js';

type Marker =
  | { state: 'started'; places: string[] }
  | { state: 'released' }
  | { state: 'ended'; result: AttemptResult };

const RESULT_WRITE_MS = 5000;

const RACE_LOST: AttemptResult = {
  kind: 'retry',
  reason: 'Conflict',
  message: 'another attempt has just claimed the command',
  round: 'Unclear',
};

export async function runAtMostOnce(
  prepare: () => Promise<PreparedCommand | AttemptResult>,
  attempt: Attempt,
): Promise<AttemptResult> {
  const marker = openMarker(attempt);
  const found = await marker.read();
  if ('kind' in found) return found;
  const prepared = await prepare();
  if ('kind' in prepared) return prepared;
  const places = prepared.containers.slice(0, MAX_UNCONFIRMED_STOPS).map(describeContainerPlace);
  const version = await marker.write({ state: 'started', places }, found.version);
  if (version === undefined) return RACE_LOST;

  const ended = await runCommand(prepared, attempt);
  if (ended.kind === 'interrupted' && hasEffect(ended)) return ended;
  const result = await withDeclaredOutputs(ended, attempt);
  const next: Marker = hasEffect(ended) ? { state: 'ended', result } : { state: 'released' };
  // Without this write a later attempt reports an unknown effect, which is safe.
  await marker
    .write(next, version, AbortSignal.timeout(RESULT_WRITE_MS))
    .catch((error: unknown) => attempt.log.warn({ err: error }, 'failed to record the end of a command'));
  return result;
}

/** If the command has not started, this keeps a late attempt from starting it. */
export async function settleCommand(attempt: Attempt): Promise<AttemptResult> {
  const marker = openMarker(attempt);
  const found = await marker.read();
  if ('kind' in found) return found;
  const result = refuseAction('Interrupted', 'the command did not start');
  return (await marker.write({ state: 'ended', result }, found.version)) === undefined ? RACE_LOST : result;
}

interface MarkerAccess {
  /** Returns the action's result if the command must not start. */
  read: () => Promise<AttemptResult | { version: string | undefined }>;
  write: (value: Marker, version: string | undefined, signal?: AbortSignal) => Promise<string | undefined>;
}

function openMarker({ task: { run, at, direction, round }, stores, signal }: Attempt): MarkerAccess {
  if (stores === undefined) throw new Error('a command cannot run during preflight');
  // The task's round changes only when a user repeats the action. The attempt's round can go back after a crash.
  const key = {
    run,
    at,
    name: nameStepRecord('command', run.uid, `${positionOf(at)}/${direction}/${round}`),
  };
  return {
    async read() {
      const found = await stores.records.read<Marker>(key, signal);
      if (found.kind === 'untrusted') return resultLost(found.why);
      if (found.kind === 'absent' || found.value.state === 'released') return { version: found.version };
      if (found.value.state === 'ended') return found.value.result;
      const { places } = found.value;
      return {
        ...resultLost(`an earlier attempt in ${formatTruncatedList(places, 8)} was lost`),
        outputs: { stopUnconfirmed: places },
      };
    },
    write: (value, version, own = signal) => stores.records.write(key, { value, version }, own),
  };
}

const resultLost = (cause: string): PermanentFailure => ({
  kind: 'failed',
  reason: 'CommandResultLost',
  message: `${cause}, so the command may have run and is not started again; check the pod, then retry or skip the action`,
  effect: 'Unknown',
});
