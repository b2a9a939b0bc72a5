import type { ViewStep } from '../../../../api/core/view/model.js';
import { toMs } from '../../../../api/plan/report/page/format.js';

/** Times are Unix milliseconds. */
export interface Scale {
  start: number;
  end: number;
  now: number;
  /** The RTO's deadline, if it is on the axis. */
  deadline: number | undefined;
}

/** A deadline further out than this multiple of the run would squeeze the bars. */
const MAX_DEADLINE_FACTOR = 3;

export const isUnderWay = ({ start, end, tone }: ViewStep): boolean =>
  start !== undefined && end === undefined && (tone === 'running' || tone === 'waiting');

/** NaN for a step whose end is not known. */
export const endOfStep = (step: ViewStep, now: number): number =>
  isUnderWay(step) ? Math.max(now, toMs(step.start)) : toMs(step.end);

/** Returns undefined if no step has a time. */
export function chooseScale(
  steps: readonly ViewStep[],
  now: number,
  deadlineTime: string | undefined,
): Scale | undefined {
  let [start, last] = [Infinity, -Infinity];
  for (const step of steps) {
    if (step.start === undefined) continue;
    start = Math.min(start, toMs(step.start));
    last = Math.max(last, endOfStep(step, now) || toMs(step.start));
  }
  if (!Number.isFinite(start)) return undefined;
  const length = Math.max(last - start, 100);
  const deadline = toMs(deadlineTime);
  return deadline > start && deadline - start <= length * MAX_DEADLINE_FACTOR
    ? { start, now, deadline, end: start + 1.02 * Math.max(length, deadline - start) }
    : { start, now, deadline: undefined, end: start + 1.02 * length };
}

export const toPercent = ({ start, end }: Scale, offsetMs: number): string =>
  `${((100 * offsetMs) / (end - start)).toFixed(2)}%`;
