/** Counts readings, and keeps the important ones within the size of a payload. */
import { MAX_READINGS } from '../schema/read-back.js';
import { UNDO_FORECASTS, type Reading, type Readings, type WritingAction } from './types.js';

function rankOf({ result, endsRecovery, isUnrepeatable, undo }: Reading): number {
  if (result === 'Undone') return endsRecovery === true ? -3 : -2;
  if (isUnrepeatable === true && result === 'Ignored') return -1;
  return UNDO_FORECASTS.indexOf(undo?.forecast ?? (result === 'Holds' ? 'Conflict' : 'Nothing'));
}

export function joinReadings(parts: readonly Readings[]): Readings {
  const counts: Readings['counts'] = {};
  for (const [result, count] of parts.flatMap((part) => Object.entries(part.counts)))
    counts[result as Reading['result']] = (counts[result as Reading['result']] ?? 0) + count;
  const listed = parts.flatMap((part) => part.listed).sort((a, b) => rankOf(a) - rankOf(b));
  return { listed: listed.slice(0, MAX_READINGS), counts };
}

export const toReadings = (readings: readonly Reading[]): Readings =>
  joinReadings(readings.map((reading) => ({ listed: [reading], counts: { [reading.result]: 1 } })));

export const notChecked = (
  { execution, at, name }: WritingAction,
  cause: string,
  object?: string,
): Reading => ({
  execution,
  at,
  name,
  object,
  result: 'NotChecked',
  detail: cause,
  undo: { forecast: 'NotChecked', detail: cause },
});

export const countUnlisted = ({ listed, counts }: Readings): number =>
  Object.values(counts).reduce((sum, count) => sum + count, 0) - listed.length;

/** The positions of the actions that have nothing left on their targets. */
export function listWhollyUndone(readings: Readings): string[] {
  if (countUnlisted(readings) > 0) return [];
  const { listed } = readings;
  const isUndone = ({ result, isPartial }: Reading): boolean => result === 'Undone' && isPartial !== true;
  const left = new Set(listed.filter((reading) => !isUndone(reading)).map(({ at }) => at));
  return [...new Set(listed.map(({ at }) => at))].filter((at) => !left.has(at));
}
