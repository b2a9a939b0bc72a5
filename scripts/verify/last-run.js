/**
 * Remembers which journal belongs to the last run of a test command, for `--failed`.
 *
 * @typedef {{ step: string, file?: string }} Failure without a file, it stands for the whole step
 * @typedef {{ journal: string, seed: number, repeated: Failure[] }} LastRun
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { readResults, UNHANDLED_ERROR } from './journal.js';

/** Call it when the run starts, so that it also holds after a kill. @param {string} file @param {LastRun} run */
export const rememberRun = (file, run) => writeFileSync(file, JSON.stringify(run));

/**
 * A failure that the last run was to repeat, but did not reach, still counts.
 *
 * @param {string} file
 * @returns {{ seed: number, failures: Failure[] }}
 * @throws Error if there was no run
 */
export function readLastFailures(file) {
  if (!existsSync(file))
    throw new Error(
      '--failed needs an earlier run of this command in this checkout; run the command without it',
    );
  const { journal, seed, repeated } = JSON.parse(readFileSync(file, 'utf8'));
  const results = readResults(journal);
  const unreached = repeated.filter(
    (failure) => !results.some((result) => result.step === failure.step && result.file === failure.file),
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
