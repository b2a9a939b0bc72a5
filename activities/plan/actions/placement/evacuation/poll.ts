/** Repeats the reconcile of an evacuation or its undo until no application is underway, and reports the totals. */
import { formatDuration } from '../../../../../api/core/duration.js';
import type { Refusal } from '../../../../../api/core/refusal.js';
import { sleepUnlessAborted } from '../../../../../runtime/poll.js';
import type { Attempt, AttemptResult } from '../../../attempt/handler.js';
import { createPacedReporter } from '../../../attempt/paced-reports.js';
import { isTransientError } from './hub.js';
import {
  countProgress,
  describeProgress,
  explainUnfinished,
  isUnderway,
  type ApplicationProgress,
} from './progress.js';
import { WITHOUT_DATA, goesOnWithoutData } from '../settings.js';
import { lacksData } from '../../../../../api/placement/peer-copy.js';

/** Reads the applications and sends what is due. A refusal ends the action. */
type Reconcile = () => Promise<ApplicationProgress[] | Refusal>;

export interface PolledMoves {
  /** As last read. Undefined if they never were. */
  all?: ApplicationProgress[];
  ending: 'finished' | 'timeout' | 'interrupted' | Refusal;
}

const MIN_INTERVAL_MS = 1000;
/** A longer list costs the hub more, so 300 applications are read every 5.5 s. */
const INTERVAL_PER_APPLICATION_MS = 15;

const isAvailable = ({ stage }: ApplicationProgress): boolean => stage === 'available';

export async function pollMoves(attempt: Attempt, reconcile: Reconcile): Promise<PolledMoves> {
  const { signal } = attempt;
  const report = createPacedReporter(attempt);
  let all: ApplicationProgress[] | undefined;
  while (!signal.aborted) {
    try {
      const found = await reconcile();
      if (!Array.isArray(found)) return { all, ending: found };
      // A failure takes two reads, because the annotations and the status of an object are written separately.
      const hasFailed = all?.some(isUnderway) === false && !found.some(isUnderway);
      all = found;
      if (hasFailed || all.every(isAvailable)) return { all, ending: 'finished' };
      report(describeProgress(all));
    } catch (error) {
      if (all === undefined) throw error;
      // Like a watch, the poll outlasts an outage of the hub.
      if (isTransientError(error, attempt)) report(`cannot read the progress: ${error.message}`);
      else if (!signal.aborted) throw error;
    }
    await sleepUnlessAborted(MIN_INTERVAL_MS + INTERVAL_PER_APPLICATION_MS * all.length, signal);
  }
  return { all, ending: signal.reason === 'timeout' ? 'timeout' : 'interrupted' };
}

/** The log names every application, because a message has room for few. */
export function logProblems(log: Attempt['log'], all: readonly ApplicationProgress[]): void {
  for (const { name, stage, message: cause, warning } of all)
    if (stage !== 'available' || warning !== undefined)
      log.warn({ placement: name, stage, cause, warning }, 'an application of an evacuation needs attention');
}

/** Succeeds only if every application is available. */
export function concludeMoves(
  attempt: Attempt,
  { all, ending }: PolledMoves,
  effect: 'Done' | 'None' | 'Unknown',
): AttemptResult {
  const { task, log } = attempt;
  const outputs = { priorRef: task.prior, evacuation: all && countProgress(all) };
  const message = all ? describeProgress(explainUnfinished(all)) : 'the applications were not read';
  if (ending === 'interrupted') return { kind: 'interrupted', outputs, effect, message };
  logProblems(log, all ?? []);
  const failed = { kind: 'failed', outputs, effect } as const;
  if (ending === 'timeout')
    return {
      ...failed,
      reason: 'Timeout',
      message: `not done after ${formatDuration(task.timeoutMs)}, and the moves that have begun continue: ${message}`,
    };
  if (ending !== 'finished') return { ...failed, reason: ending.reason, message: ending.message };
  const isHeld = all?.every(isAvailable) === true && all.some(({ risk }) => risk?.isHeld);
  if (isHeld && task.direction === 'forward' && !goesOnWithoutData(attempt))
    return {
      ...failed,
      reason: WITHOUT_DATA,
      message: `the old primary keeps the missing data until you fail back, or run "drover placement failover" with --accept-loss: ${message}`,
    };
  return all?.every(isAvailable) === true
    ? {
        kind: 'succeeded',
        outputs,
        message,
        ...(all.some(({ risk }) => lacksData(risk)) && { reason: WITHOUT_DATA }),
      }
    : { ...failed, reason: 'NotAllMoved', message };
}
