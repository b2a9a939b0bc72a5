/** Runs one of the four test commands. Plain JavaScript, because it also builds the rest. */
import { rmSync } from 'node:fs';
import { relative } from 'node:path';
import { readArguments, USAGE } from './verify/arguments.js';
import { reportCoverage } from './verify/coverage.js';
import { recordDurations } from './verify/durations.js';
import { closeJournal, digestCheckout, lockJournal, openJournal, readResults } from './verify/journal.js';
import { rememberRun } from './verify/last-run.js';
import { runPlan } from './verify/run-plan.js';
import { concludeRun, describeAreas, formatCounts, listDurations, listFindings } from './verify/summary.js';

/** @returns {boolean} whether an interrupted run is resumed */
function prepareJournal(run) {
  const { suite, names, seed, minutes, changed, shard, coverage, journal, earlierFailures } = run;
  if (run.fresh) rmSync(journal, { recursive: true, force: true });
  // Another commit may have been built since the interruption.
  const prerequisites = run.plan
    .flat(2)
    .flatMap(({ name, isPrerequisite }) => (isPrerequisite ? [name] : []));
  const canResume = suite !== 'quick' && !run.failed;
  const selection = [names, seed, minutes, changed, shard, coverage];
  openJournal(journal, canResume ? digestCheckout(selection) : undefined, prerequisites);
  rememberRun(run.lastRunFile, { journal, seed, earlierFailures });
  const kept = readResults(journal);
  if (kept.length > 0)
    console.log(`Resuming an interrupted run (${formatCounts(kept)}). --fresh starts again.`);
  return kept.length > 0;
}

/** @returns {Promise<number>} the exit code */
async function verify(run) {
  const { suite, journal } = run;
  const holder = lockJournal(journal);
  if (holder !== undefined) {
    console.error(
      `error: process ${holder} runs this command in this checkout; wait for it, or remove ${journal}.lock`,
    );
    return 2;
  }
  if (run.serial) process.env.DROVER_TEST_STACKS = '1';
  const isResumed = prepareJournal(run);

  const interruption = new AbortController();
  for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(name, () => interruption.abort());
  const begun = Date.now();
  const stepLines = await runPlan(run, interruption.signal);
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
  if (run['record-durations']) recordDurations(results);
  if (run.coverage) reportCoverage(journal);
  const took = `${Math.round((Date.now() - begun) / 1000)} s${isResumed ? ' after resuming' : ''}`;
  const { lastLine, exitCode } = concludeRun(run, results);
  console.log(`\nTook ${took}. The duration of every file is in ${relative('.', journal)}.\n${lastLine}`);
  return exitCode;
}

let run;
try {
  run = readArguments(process.argv.slice(2), '.test-runs');
} catch (error) {
  console.error(`error: ${error.message}\n\n${USAGE}`);
  process.exit(2);
}
if (run.help) console.log(USAGE);
else if (run.list) console.log(describeAreas(run.plan).join('\n'));
else process.exitCode = await verify(run);
