/** Writes the waits of a run or workspace together with its Progressing condition. Pure. */
import { cutText } from '../../../api/core/text.js';
import { MAX_WAITS, type WaitRecord } from '../../../api/core/wait.js';
import { withLegacyFields } from '../../../api/terraform/legacy.js';
import {
  describeTfWaits,
  readTfWaits,
  WAIT_REQUESTS,
  type WaitingStatus,
} from '../../../api/terraform/waits.js';
import { findCondition, setCondition } from '../../core/status/conditions.js';

const FAILING = 'ActivityFailing';
const MAX_TEXT = 8192;

interface Observation {
  now: Date;
  generation?: number | undefined;
  /** The reason of the condition if there is no wait. */
  resumed?: string;
}

export function toStoredWait(reported: WaitRecord): WaitRecord {
  const { reason, step, since, until, subjects, message = '', cause } = withLegacyFields(reported);
  return {
    reason,
    step,
    since,
    until,
    subjects: subjects?.slice(0, MAX_WAITS),
    requests: WAIT_REQUESTS[reason],
    message: cutText(message, MAX_TEXT, '…'),
    cause: cause && cutText(cause, MAX_TEXT, '…'),
  };
}

/** Returns undefined if nothing changes. */
export function withWaits<S extends WaitingStatus>(
  status: S,
  reported: readonly WaitRecord[],
  { now, generation, resumed = 'Idle' }: Observation,
): S | undefined {
  const known = findCondition(status.conditions, 'Progressing');
  const waits = reported.length === 0 ? undefined : reported.map(toStoredWait);
  const condition = {
    type: 'Progressing',
    status: waits === undefined ? 'True' : 'False',
    reason: waits?.[0]?.reason ?? resumed,
    message: describeTfWaits(waits ?? []),
    observedGeneration: generation ?? known?.observedGeneration,
  } as const;
  if (known?.reason === condition.reason && known.message === condition.message) return undefined;
  return { ...status, waits, conditions: setCondition(status.conditions, condition, now.toISOString()) };
}

/** Adds the failure or, if it is undefined, removes it. The workflow reports its own wait only once, so that is kept. */
export function withFailingActivity<S extends WaitingStatus>(
  status: S | undefined,
  message: string | undefined,
  at: Observation,
): S | undefined {
  const waits = readTfWaits(status);
  if (status === undefined || waits.find(({ reason }) => reason === FAILING)?.message === message)
    return undefined;
  const own = waits.filter(({ reason }) => reason !== FAILING);
  return withWaits(status, message === undefined ? own : [...own, { reason: FAILING, message }], at);
}
