/**
 * Remembers which journal belongs to the last run of a test command, for `--failed`.
 *
 * @typedef {{ step: string, file?: string }} Failure without a file, it stands for the whole step
 * @typedef {{ journal: string, seed: number, earlierFailures: Failure[] }} LastRun
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { readResults, UNHANDLED_ERROR } from './journal.js';

/** Call it when the run starts, so that it also holds after a kill. @param {string} file @param {LastRun} run */
export const rememberRun = (file, run) => writeFileSync(file, JSON.stringify(run));

/**
 * An earlier failure that the last run has not repeated still counts.
 *
 * @param {string} file
 * @returns {{ seed: number, failures: Failure[] } | undefined} undefined if there was no run
 */
export function readLastFailures(file) {
  if (!existsSync(file)) return undefined;
  const { journal, seed, earlierFailures } = JSON.parse(readFileSync(file, 'utf8'));
  const results = readResults(journal);
  const unreached = earlierFailures.filter(
    (failure) =>
      !results.some(
        (result) => result.step === failure.step && result.file === (failure.file ?? result.file),
      ),
  );
  const failed = results.filter((result) => result.failed.length > 0);
  return { seed, failures: [...unreached, ...failed.flatMap((result) => findSuspects(result, results))] };
}

/** An error that names no file can come from any that its step has run. */
function findSuspects({ step, file, failed }, results) {
  const named = file === UNHANDLED_ERROR ? failed[0].test : file;
  const ran = results.filter((other) => other.step === step && other.file && other.file !== UNHANDLED_ERROR);
  if (ran.length === 0) return [{ step }];
  const files = ran.map((other) => other.file);
  return (files.includes(named) ? [named] : files).map((suspect) => ({ step, file: suspect }));
}
