/** Runs one of the four test commands. Plain JavaScript, because it also builds the rest. */
import { rmSync } from 'node:fs';
import { relative, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { closeJournal, digestCheckout, lockJournal, openJournal, readResults } from './verify/journal.js';
import { runStep } from './verify/run-step.js';
import { selectSteps } from './verify/select.js';
import { planForChanges, SUITES } from './verify/steps.js';
import { formatCounts, formatStep, listDurations, listFindings } from './verify/summary.js';

const DEFAULT_MINUTES = 45;
const USAGE = `usage: npm test | npm run test:full | npm run test:release | npm run test:soak  [-- OPTION… NAME…]

  NAME                a step, a system, or the beginning of a path, such as test/actions/
  --changed [COMMIT]  check only what differs from the commit (default HEAD), without servers
  --serial            run one step and one test file at a time
  --fresh             do not resume an interrupted run
  --minutes N         the time budget of test:soak (default ${DEFAULT_MINUTES}, and none if steps are named)
  --seed N            the seed of test:soak's fault and fuzz runs (default 1)`;

function readArguments() {
  const [flag, text] = [{ type: 'boolean' }, { type: 'string' }];
  const { values, positionals: names } = parseArgs({
    allowPositionals: true,
    options: { suite: text, minutes: text, seed: text, changed: flag, serial: flag, fresh: flag, help: flag },
  });
  const readNumber = (name, fallback) => {
    if (values[name] === undefined) return fallback;
    if (/^[1-9]\d*$/.test(values[name])) return Number(values[name]);
    throw new Error(`--${name} is ${JSON.stringify(values[name])}; it must be a positive integer`);
  };
  const { suite = 'quick' } = values;
  const seed = readNumber('seed', 1);
  const minutes = readNumber('minutes', names.length > 0 ? Infinity : DEFAULT_MINUTES);
  const plan = values.changed ? planForChanges(names[0] ?? 'HEAD') : selectSteps(SUITES[suite](seed), names);
  return {
    ...values,
    suite,
    names,
    seed,
    minutes,
    plan: values.serial ? plan.flat(2).map((step) => [[step]]) : plan,
  };
}

/** @returns {Promise<string[]>} one line for each step that ended */
async function runPlan({ plan, minutes }, journal, signal) {
  const deadline = Date.now() + minutes * 60_000;
  const resultsOf = ({ name }) => readResults(journal).filter(({ step }) => step === name);
  const isBlocking = (step) =>
    step.isPrerequisite === true && resultsOf(step).some(({ passed }) => passed === 0);
  const lines = [];
  async function runSequence(sequence, isAlone) {
    for (const step of sequence) {
      const begun = Date.now();
      console.log(`── ${step.name}`);
      const live = isAlone || step.live === true;
      await runStep(step, { journal, live, signal, minutesLeft: (deadline - begun) / 60_000 });
      if (signal.aborted) return;
      lines.push(formatStep(step.name, (Date.now() - begun) / 1000, resultsOf(step)));
      console.log(`── ${lines.at(-1)}`);
    }
  }
  for (const phase of plan) {
    await Promise.all(phase.map((sequence) => runSequence(sequence, phase.length === 1)));
    if (signal.aborted || phase.flat().some(isBlocking))
      return [...lines, 'The remaining steps did not run.'];
  }
  return lines;
}

/** @returns {Promise<number>} the exit code */
async function verify(run) {
  const { suite, names, seed, minutes, changed } = run;
  // A run of a few files must not discard the results of an interrupted whole run.
  const journal = resolve('.test-runs', names.length > 0 || changed ? `${suite}-part` : suite);
  const holder = lockJournal(journal);
  if (holder !== undefined) {
    console.error(
      `error: process ${holder} runs this command in this checkout; wait for it, or remove ${journal}.lock`,
    );
    return 2;
  }
  if (run.fresh) rmSync(journal, { recursive: true, force: true });
  if (run.serial) process.env.DROVER_TEST_STACKS = '1';
  // Another commit may have been built since the interruption.
  const prerequisites = run.plan
    .flat(2)
    .flatMap(({ name, isPrerequisite }) => (isPrerequisite ? [name] : []));
  openJournal(
    journal,
    suite === 'quick' ? undefined : digestCheckout([names, seed, minutes, changed]),
    prerequisites,
  );
  const kept = readResults(journal);
  if (kept.length > 0)
    console.log(`Resuming an interrupted run (${formatCounts(kept)}). --fresh starts again.`);

  const interruption = new AbortController();
  for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(name, () => interruption.abort());
  const begun = Date.now();
  const stepLines = await runPlan(run, journal, interruption.signal);
  const results = readResults(journal);
  for (const lines of [listDurations(results), stepLines, listFindings(results)])
    if (lines.length > 0) console.log(`\n${lines.join('\n')}`);
  if (interruption.signal.aborted) {
    console.log(
      `\nInterrupted, so there is no result.${suite === 'quick' ? '' : ' The same command resumes the run.'}`,
    );
    return 130;
  }
  closeJournal(journal);
  const took = `${Math.round((Date.now() - begun) / 1000)} s${kept.length > 0 ? ' after resuming' : ''}`;
  console.log(
    `\nTook ${took}. The duration of every file is in ${relative('.', journal)}.\n${formatCounts(results)}`,
  );
  return results.some(({ failed }) => failed.length > 0) ? 1 : 0;
}

let run;
try {
  run = readArguments();
} catch (error) {
  console.error(`error: ${error.message}\n\n${USAGE}`);
  process.exit(2);
}
if (run.help) console.log(USAGE);
else process.exitCode = await verify(run);
