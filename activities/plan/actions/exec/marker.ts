/** The record that keeps a command from starting twice (S11.5). */
import { formatTruncatedList } from '../../../../api/core/text.js';
import type { ActionOutputs } from '../../../../api/plan/types.js';
import { positionOf } from '../../../../api/plan/undo/undo.js';
import type { PermanentFailure } from '../../../core/attempt-failure.js';
import type { Attempt, AttemptResult } from '../../attempt/handler.js';
import { nameStepRecord } from '../../objects/step-records.js';
import type { PodOutcome } from './command-result.js';

export interface StartedMarker {
  state: 'started';
  places: string[];
  /** What the action has if no result follows. */
  outputs?: ActionOutputs;
  /** Changes while a worker follows the command after its attempt has ended. */
  renewal?: number;
  /** No command is running. It has run in these pods, and an attempt may claim the others. */
  soFar?: { outcomes: PodOutcome[]; message: string };
}

export type Marker = StartedMarker | { state: 'released' } | { state: 'ended'; result: AttemptResult };

export interface StoredMarker {
  value: Marker;
  /** Undefined if the record is absent. */
  version: string | undefined;
}

export interface MarkerAccess {
  read: (signal?: AbortSignal) => Promise<StoredMarker>;
  /** Returns the new version, or undefined if another write came first. */
  write: (marker: StoredMarker, signal?: AbortSignal) => Promise<string | undefined>;
}

export function openMarker({ task: { run, at, direction, round }, stores, signal }: Attempt): MarkerAccess {
  if (stores === undefined) throw new Error('a command cannot run during preflight');
  // The task's round changes only when a user repeats the action. The attempt's round can go back after a crash.
  const key = {
    run,
    at,
    name: nameStepRecord('command', run.uid, `${positionOf(at)}/${direction}/${round}`),
  };
  return {
    async read(own = signal) {
      const found = await stores.records.read<Marker>(key, own);
      if (found.kind === 'sealed') return found;
      const value: Marker =
        found.kind === 'absent' ? { state: 'released' } : { state: 'ended', result: resultLost(found.why) };
      return { value, version: undefined };
    },
    write: (marker, own = signal) => stores.records.write(key, marker, own),
  };
}

export const reportLostCommand = ({ places, outputs }: StartedMarker): AttemptResult => ({
  ...resultLost(`an earlier attempt in ${formatTruncatedList(places, 8)} was lost`),
  outputs: { ...outputs, stopUnconfirmed: places },
});

const resultLost = (cause: string): PermanentFailure => ({
  kind: 'failed',
  reason: 'CommandResultLost',
  message: `${cause}, so the command may have run and is not started again; check the pod, then retry or skip the action`,
  effect: 'Unknown',
});
