/** The committed table of durations, which balances the shards and orders the files. */
import { readFileSync, writeFileSync } from 'node:fs';
import { groupOf, listTestFiles } from './test-files.js';

const TABLE = new URL('durations.tsv', import.meta.url);
const HEADER = ['file or step', 'seconds', 'busy CPU seconds', 'idle CPU seconds'];
const MIN_RECORDED_SECONDS = 1;
const UNRECORDED_SECONDS = { unit: 0.1, other: 30 };

/** @type {Map<string, number[]>} */
const rows = new Map(
  readFileSync(TABLE, 'utf8')
    .trimEnd()
    .split('\n')
    .slice(1)
    .map((line) => line.split('\t'))
    .map(([name, ...figures]) => [name, figures.map(Number)]),
);

/** @param {string} name a test file or a step @returns {number} */
export const readDuration = (name) =>
  rows.get(name)?.[0] ?? UNRECORDED_SECONDS[groupOf(name) === 'unit' ? 'unit' : 'other'];

/** The time on two cores, where two items run at once. @param {import('./select.js').Item[]} items @returns {number} */
export const estimateSeconds = (items) =>
  items.reduce(
    (total, { step, file }) =>
      total +
      (step.expectedMinutes === undefined
        ? readDuration(file ?? step.name) / 2
        : (step.expectedMinutes * 60) / (step.files?.length ?? 1)),
    0,
  );

/** Replaces the rows of what has passed, and drops those of deleted files. @param {import('./journal.js').Result[]} results */
export function recordDurations(results) {
  for (const { step, file, seconds, cpu, passed, failed } of results)
    if (passed > 0 && failed.length === 0)
      rows.set(file ?? step, [seconds, ...(cpu ? [cpu.busy, cpu.idle] : [])]);
  const files = new Set(listTestFiles());
  const lines = [...rows]
    .filter(([name, [seconds]]) => seconds >= MIN_RECORDED_SECONDS || groupOf(name) !== 'unit')
    .filter(([name]) => files.has(name) || !name.includes('/'))
    .sort(([a], [b]) => a.localeCompare(b, 'en'))
    .map(([name, figures]) => [name, ...figures.map(Math.ceil)]);
  writeFileSync(TABLE, [HEADER, ...lines].map((line) => `${line.join('\t')}\n`).join(''));
}
