/** Runs what the journal does not have yet of one step. */
import { spawn } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { prepareCoverage } from './coverage.js';
import { appendResult, readResults } from './journal.js';

const REPORTER = fileURLToPath(new URL('journal-reporter.js', import.meta.url));
const PROGRAMS = fileURLToPath(new URL('../../node_modules/.bin', import.meta.url));
const KILL_AFTER_MS = 30_000;

/**
 * @typedef {object} RunOptions
 * @property {string} journal the folder of the run's journal
 * @property {boolean} live whether output is streamed; otherwise it is printed when the step ends
 * @property {AbortSignal} signal stops the step, and leaves its remainder for the next run
 * @property {boolean} [coverage] whether the step's processes collect their calls
 * @property {number} minutesLeft what remains of the time budget
 */

/** @param {import('./steps.js').Step} step @param {RunOptions} options */
export async function runStep(step, options) {
  const { journal, signal, minutesLeft } = options;
  const record = (result) => appendResult(journal, { step: step.name, ...result });
  const recorded = () => readResults(journal).filter((result) => result.step === step.name);
  const listRemaining = () => {
    const done = new Set(recorded().map(({ file }) => file));
    return step.files?.filter((file) => !done.has(file));
  };
  if (listRemaining()?.length === 0 || recorded().some(({ file }) => file === undefined)) return;
  if (step.expectedMinutes > minutesLeft) {
    const why = `takes about ${step.expectedMinutes} minutes, which the budget does not leave; name the step, or raise --minutes`;
    return record({ skipped: [{ test: step.name, why }] });
  }

  const begun = Date.now();
  const problem = await runCommand(step, listRemaining() ?? [], options);
  if (signal.aborted) return;
  const failed =
    problem === undefined ? [] : [{ test: step.name, why: [problem, step.advice ?? []].flat().join('; ') }];
  if (!isVitest(step))
    return record({ seconds: (Date.now() - begun) / 1000, passed: 1 - failed.length, failed });
  for (const file of listRemaining() ?? [])
    record({
      file,
      failed: [{ test: 'the file', why: `has no result: Vitest ${problem ?? 'did not run it'}` }],
    });
  if (failed.length > 0 && recorded().every((result) => result.failed.length === 0)) record({ failed });
}

const isVitest = ({ command }) => command[0] === 'vitest';
const isTest = (step) => isVitest(step) || step.command.some((word) => word.startsWith('dist/test/'));

/** @returns {Promise<string | undefined>} why the command failed */
function runCommand(step, files, { journal, live, signal, coverage }) {
  const [program, ...args] = step.command;
  // Vitest takes a relative path as a substring, which may select other files too.
  if (isVitest(step))
    args.push('--reporter=default', `--reporter=${REPORTER}`, ...files.map((file) => resolve(file)));
  const child = spawn(program, args, {
    stdio: live ? ['ignore', 'inherit', 'inherit'] : ['ignore', 'pipe', 'pipe'],
    env: { ...buildEnvironment(step, journal), ...(coverage && isTest(step) && prepareCoverage(journal)) },
  });
  const output = [];
  for (const stream of [child.stdout, child.stderr]) stream?.on('data', (chunk) => output.push(chunk));

  let problem;
  const stop = () => {
    child.kill('SIGTERM');
    setTimeout(() => child.kill('SIGKILL'), KILL_AFTER_MS).unref();
  };
  const timer = setTimeout(() => {
    problem = `timed out after ${step.limitMinutes} minutes`;
    stop();
  }, step.limitMinutes * 60_000);
  signal.addEventListener('abort', stop);
  child.once('error', (error) => (problem = `did not start: ${error.message}`));
  // A descendant that outlives the command must not keep the step waiting for its output.
  child.once('exit', () =>
    setTimeout(() => child.stdio.forEach((stream) => stream?.destroy()), 5000).unref(),
  );
  return new Promise((done) => {
    child.once('close', (code, killedBy) => {
      clearTimeout(timer);
      signal.removeEventListener('abort', stop);
      process.stdout.write(Buffer.concat(output));
      done(problem ?? (code === 0 ? undefined : `exited with ${code ?? killedBy}`));
    });
  });
}

function buildEnvironment(step, journal) {
  const env = {
    ...step.env,
    ...process.env,
    PATH: [PROGRAMS, process.env.PATH].join(delimiter),
    VERIFY_JOURNAL: journal,
    VERIFY_STEP: step.name,
  };
  if (step.usesSqlLog !== true) return env;
  const folder = resolve(env.DROVER_TEST_SQL_DIR || join(journal, 'sql'));
  mkdirSync(folder, { recursive: true });
  return { ...env, DROVER_TEST_SQL_DIR: folder };
}
