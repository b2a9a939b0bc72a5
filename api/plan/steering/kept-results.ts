/** What a user should know before a run goes on after a long time (S9.7). */
import { formatDuration } from '../../core/duration.js';
import { formatTruncatedList } from '../../core/text.js';
import type { ActionStatus, DRPlanExecutionStatus, Intervention } from '../types.js';
import { findActivePause } from './waiting.js';

const MAX_LISTED = 10;

const formatAge = (time: string, now: number): string =>
  `${formatDuration(Math.floor((now - Date.parse(time)) / 1000) * 1000)} ago`;

/** For comparing two texts that were made at different times. */
export const withoutAges = (text: string): string => text.replaceAll(/\b\d[\dhms]* ago\b/g, '');

/** Lists successful actions with the age of their results, oldest first. Undefined if there are none. */
export function describeResultAges(
  actions: readonly Pick<ActionStatus, 'name' | 'phase' | 'completionTime'>[],
  now: number,
): string | undefined {
  const results = actions
    .flatMap(({ name, phase, completionTime: time }) => (phase === 'Succeeded' && time ? { name, time } : []))
    .sort((a, b) => Date.parse(a.time) - Date.parse(b.time))
    .map(({ name, time }) => `${name} (${formatAge(time, now)})`);
  return results.length === 0 ? undefined : formatTruncatedList(results, MAX_LISTED);
}

export const describePause = ({ user, time, reason }: Intervention, now: number): string =>
  `by ${user} ${formatAge(time, now)}${reason === undefined ? '' : `: ${reason}`}`;

/** The lines for the confirmation of a request that lets a run go on. */
export function listAgeFacts(
  status: DRPlanExecutionStatus,
  kept: readonly ActionStatus[],
  now: number,
): (readonly [string, string])[] {
  const [ages, pause] = [describeResultAges(kept, now), findActivePause(status)];
  return [
    ...(ages === undefined ? [] : [['kept', ages] as const]),
    ...(pause === undefined ? [] : [['paused', describePause(pause, now)] as const]),
  ];
}
