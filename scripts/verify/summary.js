/** @typedef {import('./journal.js').Result} Result */
import { estimateSeconds } from './durations.js';
import { listAreas, listItems } from './select.js';

/** Faster files are only in the journal: most of the unit test files take a few milliseconds. */
const MIN_LISTED_SECONDS = 1;

const sum = (results, read) => results.reduce((total, result) => total + read(result), 0);
const formatSeconds = (seconds) => `${seconds.toFixed(1).padStart(7)} s`;

/** @param {Result[]} results */
export function formatCounts(results) {
  const count = (kind) => sum(results, (result) => result[kind].length);
  return `${sum(results, ({ passed }) => passed)} passed, ${count('failed')} failed, ${count('skipped')} skipped`;
}

/** @param {string} name @param {number} seconds @param {Result[]} results those of the step */
export function formatStep(name, seconds, results) {
  const hasFailed = results.some(({ failed }) => failed.length > 0);
  const mark = hasFailed ? 'FAIL' : results.some(({ passed }) => passed > 0) ? 'ok  ' : 'skip';
  const counts = results.some(({ file }) => file !== undefined) ? `  (${formatCounts(results)})` : '';
  return `${mark} ${name.padEnd(24)} ${formatSeconds(seconds)}${counts}`;
}

/** The test files, slowest first. @param {Result[]} results @returns {string[]} */
export const listDurations = (results) =>
  results
    .filter(({ file, seconds }) => file !== undefined && seconds >= MIN_LISTED_SECONDS)
    .sort((a, b) => b.seconds - a.seconds)
    .map(({ file, seconds }) => `${formatSeconds(seconds)}  ${file}`);

/** Every skipped and every failed test, with its reason. @param {Result[]} results @returns {string[]} */
export function listFindings(results) {
  const list = (kind, mark) =>
    results.flatMap(({ file, [kind]: findings }) =>
      findings.map(
        ({ test, why }) =>
          `${mark} ${file === undefined ? '' : `${file} > `}${test}${why && `\n       ${why}`}`,
      ),
    );
  return [...list('skipped', 'skip'), ...list('failed', 'FAIL')];
}

/**
 * @param {{ plan: import('./steps.js').Plan, failed?: boolean }} run
 * @param {Result[]} results
 * @returns {{ lastLine: string, exitCode: number }}
 */
export function concludeRun({ plan, failed: isPartial }, results) {
  const tests = plan.flat(2).flatMap(({ name, isPrerequisite }) => (isPrerequisite ? [] : [name]));
  const hasFailed = results.some(({ failed }) => failed.length > 0);
  if (!hasFailed && !results.some(({ step, passed }) => tests.includes(step) && passed > 0))
    return { lastLine: 'error: no test ran, because every selected one was skipped', exitCode: 1 };
  const note = isPartial ? ' (a partial result: only the failures of the last run were repeated)' : '';
  return { lastLine: formatCounts(results) + note, exitCode: hasFailed ? 1 : 0 };
}

/** @param {import('./steps.js').Plan} plan @returns {string[]} */
export function describeAreas(plan) {
  const items = listItems(plan);
  const rows = listAreas(items).map((name) => {
    const own = items.filter(({ area }) => area === name);
    return [name, own.filter(({ file }) => file !== undefined).length, Math.ceil(estimateSeconds(own) / 60)];
  });
  return [['AREA', 'FILES', 'MINUTES'], ...rows].map(
    ([name, ...figures]) => name.padEnd(18) + figures.map((figure) => String(figure).padStart(9)).join(''),
  );
}
