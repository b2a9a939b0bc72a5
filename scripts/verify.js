/**
 * Runs the checks and tests, each step with its own timeout. Plain JavaScript, because it also builds the rest.
 *
 *     npm test                          static checks, unit and compatibility tests, and each system end to end
 *     npm run test:full                 the same, plus all integration tests and the fault samples
 *     npm test -- NAME…                 only the named steps
 *     npm test -- --changed [COMMIT]    the files that differ from a commit (HEAD) and the unit tests that they affect
 *     npm test -- --nightly …           the full suite, plus the integration tests that have the tag "nightly"
 *     npm test -- --strict …            a test that passes only on retry counts as failed
 *     npm test -- --serial …            one step and one test file at a time
 *
 * The output ends with the names of the failed tests and a line "N passed, N failed".
 *
 * A failed integration test is retried once, with its file alone on a fresh stack, because real servers on a busy
 * machine sometimes miss a timeout. A test that then passes is reported as flaky, so that it gets fixed.
 */
import { spawn } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { allSteps, FULL, hookFailuresOf, MINUTE, QUICK, results, stepsForChanges } from './verify/steps.js';

const argv = process.argv.slice(2);
const takeFlag = (flag) => argv.includes(flag) && argv.splice(argv.indexOf(flag), 1).length > 0;
const nightly = takeFlag('--nightly');
const full = takeFlag('--full') || nightly;
const STEPS = allSteps({ nightly });

/** If more files than this fail, something is broken and a retry would only waste time. */
const MAX_RETRIED_FILES = 6;

/**
 * Runs one command and resolves to whether it succeeded within its timeout.
 *
 * @param live if true, the output is streamed; otherwise it is printed when the command exits
 */
function run({ name, command: [program, ...args], limit, env = {} }, live) {
  writeFileSync(hookFailuresOf(name), '');
  return new Promise((resolve) => {
    const child = spawn(
      program === process.execPath || program === 'npm' ? program : join('node_modules', '.bin', program),
      args,
      {
        stdio: live ? 'inherit' : ['ignore', 'pipe', 'pipe'],
        env: { ...process.env, ...env, DROVER_HOOK_FAILURES: hookFailuresOf(name) },
      },
    );
    const output = [];
    for (const stream of [child.stdout, child.stderr]) stream?.on('data', (chunk) => output.push(chunk));
    const end = (ok) => {
      clearTimeout(timer);
      process.stdout.write(Buffer.concat(output));
      resolve(ok);
    };
    const timer = setTimeout(() => {
      console.error(`step "${name}" timed out after ${limit / MINUTE} minutes; stopping it`);
      child.kill('SIGTERM');
      setTimeout(() => child.kill('SIGKILL'), 20_000).unref();
    }, limit);
    child.once('error', (error) => {
      console.error(String(error));
      end(false);
    });
    child.once('close', (code) => end(code === 0));
  });
}

/**
 * Reads a step's test report: the number of passed tests, and each failure with its file and the first line of its
 * error.
 */
function readTestResults(name) {
  try {
    const hooks = readFileSync(hookFailuresOf(name), 'utf8')
      .split('\n')
      .filter((line) => line !== '')
      .map((line) => JSON.parse(line))
      .map(({ why, ...where }) => ({ ...where, why: firstLine(why) }));
    const report = JSON.parse(readFileSync(join(results, `${name}.json`), 'utf8'));
    const failures = (report.testResults ?? []).flatMap((file) => {
      const failed = file.assertionResults.filter((result) => result.status === 'failed');
      const hookFailures = hooks.filter((failure) => failure.file === file.name);
      // A file that cannot be loaded or set up has no failed test, but it still counts as a failure.
      if (failed.length === 0 && hookFailures.length === 0)
        return file.status === 'failed'
          ? [{ file: file.name, test: '(the file)', why: firstLine(file.message) }]
          : [];
      const testFailures = failed.map((result) => ({
        file: file.name,
        test: result.fullName,
        why: firstLine(result.failureMessages?.[0]),
      }));
      return [...testFailures, ...hookFailures];
    });
    return {
      passed: report.numPassedTests,
      failed: Math.max(report.numFailedTests, failures.length),
      failures,
    };
  } catch {
    return { passed: 0, failed: 1, failures: [] };
  }
}

const firstLine = (text) => (text ?? '').split('\n', 1)[0].slice(0, 300);
const formatFailure = ({ file, test, why }) => `${relative(process.cwd(), file)} > ${test}\n       ${why}`;

/**
 * Runs one step and, if the step allows it, retries its failed files. Resolves to the counts and the lines to report.
 */
async function verify(step, { live, strict }) {
  const ok = await run(step, live);
  if (step.tests !== true)
    return {
      passed: ok ? 1 : 0,
      failed: ok ? 0 : 1,
      lines: ok || step.advice === undefined ? [] : [`${step.name}: ${step.advice}`],
    };
  const first = readTestResults(step.name);
  // A runner that fails although every test passed (for example, after an unhandled error) is a failure.
  if (!ok && first.failed === 0) first.failed = 1;
  const files = [...new Set(first.failures.map(({ file }) => file))];
  if (step.again === undefined || files.length === 0 || files.length > MAX_RETRIED_FILES)
    return { ...first, lines: first.failures.map((failure) => `FAIL ${formatFailure(failure)}`) };

  const name = `${step.name}-again`;
  console.log(`\n── ${step.name}, second try of ${files.length} file${files.length === 1 ? '' : 's'}`);
  const again = { ...step, name, command: step.again(files), env: { ...step.env, DROVER_TEST_STACKS: '1' } };
  const againOk = await run(again, live);
  const second = readTestResults(name);
  if (!againOk && second.failed === 0) second.failed = 1;
  const still = new Set(second.failures.map(({ test }) => test));
  const flaky = first.failures.filter(({ test }) => !still.has(test));
  const failed = second.failed + (strict ? flaky.length : 0);
  return {
    passed: first.passed + (failed === 0 ? first.failed : 0),
    failed,
    lines: [
      ...second.failures.map((failure) => `FAIL ${formatFailure(failure)}`),
      ...flaky.map((failure) => `flaky: passed at the second try: ${formatFailure(failure)}`),
    ],
  };
}

const strict = takeFlag('--strict');
const serial = takeFlag('--serial');
const [first, commit = 'HEAD', ...rest] = argv;
const isChanged = first === '--changed';
const unknown = isChanged ? rest : argv.filter((name) => !STEPS.some((step) => step.name === name));
if (unknown.length > 0) {
  console.error(`no step "${unknown.join('", "')}"; steps are: ${STEPS.map((step) => step.name).join(', ')}`);
  process.exit(2);
}

const isWanted = ({ name, onlyByName }) => (argv.length === 0 ? onlyByName !== true : argv.includes(name));
// Steps that are named may be of either suite.
const wholePlan = (full || argv.length > 0 ? FULL : QUICK).map((sequences) =>
  sequences
    .map((names) => names.map((name) => STEPS.find((step) => step.name === name)).filter(isWanted))
    .filter((sequence) => sequence.length > 0),
);
const plan = isChanged ? [stepsForChanges(commit)] : wholePlan;
const phases = serial ? plan.flat(2).map((step) => [[step]]) : plan;

const total = { passed: 0, failed: 0 };
const lines = [];
const findings = [];
async function runSequence(sequence, isAlone) {
  for (const step of sequence) {
    const live = isAlone || step.live === true;
    const begun = Date.now();
    if (live) console.log(`\n── ${step.name}`);
    const env = { ...step.env, ...(serial && { DROVER_TEST_STACKS: '1' }) };
    const result = await verify({ ...step, env }, { live, strict });
    const seconds = ((Date.now() - begun) / 1000).toFixed(1);
    total.passed += result.passed;
    total.failed += result.failed;
    findings.push(...result.lines);
    const line = `${result.failed === 0 ? 'ok  ' : 'FAIL'} ${step.name.padEnd(12)} ${seconds.padStart(7)} s  ${step.tests === true ? `${result.passed} tests` : ''}`;
    lines.push(line);
    if (!live) console.log(`── ${line}`);
  }
}
const begun = Date.now();
for (const sequences of phases)
  await Promise.all(sequences.map((sequence) => runSequence(sequence, sequences.length === 1)));
rmSync(results, { recursive: true, force: true });

console.log(`\n${lines.join('\n')}\n`);
if (findings.length > 0) console.log(`${findings.join('\n')}\n`);
console.log(
  `${total.passed} passed, ${total.failed} failed, in ${Math.round((Date.now() - begun) / 1000)} s`,
);
process.exit(total.failed === 0 ? 0 : 1);
