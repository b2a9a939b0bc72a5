/**
 * The results of a run, one JSON line for each test file or check, written as soon as it ends. The journal keeps the
 * durations, and lets an interrupted run resume. Failures stay in it, so resuming never retries a test.
 *
 * @typedef {{ busy: number, idle: number }} CpuSeconds
 * @typedef {{ test: string, why: string }} Finding
 * @typedef {{ step: string, file?: string, seconds: number, cpu?: CpuSeconds, passed: number, failed: Finding[], skipped: Finding[] }} Result
 */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';

/** The `file` of a result whose finding names the test file. */
export const UNHANDLED_ERROR = '(unhandled error)';

const resultsFile = (folder) => join(folder, 'results.jsonl');
/** Exists until the run ends, and holds the digest of what the run tests. */
const unfinishedFile = (folder) => join(folder, 'unfinished');

/**
 * Keeps the results in a folder if they are those of an interrupted run with the same digest, and empties it otherwise.
 *
 * @param {string} folder
 * @param {string | undefined} digest undefined for a run that cannot be resumed
 * @param {string[]} repeated the steps whose results are never kept
 */
export function openJournal(folder, digest, repeated = []) {
  const marker = unfinishedFile(folder);
  if (!existsSync(marker) || readFileSync(marker, 'utf8') !== digest)
    rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  if (digest !== undefined) writeFileSync(marker, digest);
  const kept = readResults(folder).filter(({ step }) => !repeated.includes(step));
  // Rewriting also drops a line that a crash left incomplete.
  writeFileSync(resultsFile(folder), kept.map(toLine).join(''));
}

/**
 * Claims a journal until this process exits. A second run would replace its results, and so hide failures.
 *
 * @param {string} folder
 * @returns {number | undefined} the ID of the process that has it already
 */
export function lockJournal(folder) {
  const lock = `${folder}.lock`;
  const holder = existsSync(lock) ? Number(readFileSync(lock, 'utf8')) : undefined;
  if (holder > 0 && isAlive(holder)) return holder;
  if (holder !== undefined) rmSync(lock);
  mkdirSync(dirname(lock), { recursive: true });
  writeFileSync(lock, String(process.pid), { flag: 'wx' });
  process.once('exit', () => rmSync(lock, { force: true }));
  return undefined;
}

function isAlive(pid) {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return error.code === 'EPERM';
  }
}

/** @param {string} folder */
export const closeJournal = (folder) => rmSync(unfinishedFile(folder), { force: true });

const toLine = (result) => `${JSON.stringify(result)}\n`;

/** @param {string} folder @param {Partial<Result>} result */
export function appendResult(
  folder,
  { step, file, seconds = 0, cpu, passed = 0, failed = [], skipped = [] },
) {
  appendFileSync(resultsFile(folder), toLine({ step, file, seconds, cpu, passed, failed, skipped }));
}

/** @param {string} folder @returns {Result[]} */
export function readResults(folder) {
  if (!existsSync(resultsFile(folder))) return [];
  const lines = readFileSync(resultsFile(folder), 'utf8').split('\n').slice(0, -1);
  return lines.map((line) => JSON.parse(line));
}

/**
 * Identifies the commit, all uncommitted changes, the version of Node.js, the user and Drover's variables.
 *
 * @param {unknown} selection the arguments of the run
 * @returns {string}
 */
export function digestCheckout(selection) {
  const git = (...args) => execFileSync('git', args, { encoding: 'utf8', maxBuffer: Infinity });
  const variables = Object.entries(process.env).filter(([name]) => name.startsWith('DROVER_'));
  const hash = createHash('sha256')
    .update(JSON.stringify([selection, process.version, process.getuid?.(), variables]))
    .update(git('rev-parse', 'HEAD'))
    .update(git('diff', '--binary', 'HEAD'));
  for (const file of git('ls-files', '-z', '--others', '--exclude-standard').split('\0'))
    if (statSync(file, { throwIfNoEntry: false })?.isFile()) hash.update(file).update(readFileSync(file));
  return hash.digest('hex');
}
