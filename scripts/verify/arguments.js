/** The command line of the four test commands. */
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { estimateSeconds } from './durations.js';
import { readLastFailures } from './last-run.js';
import { selectFailed, selectNamed, selectShard } from './select.js';
import { planForChanges, SUITES } from './steps.js';

const DEFAULT_MINUTES = 45;
export const USAGE = `usage: npm test | npm run test:full | npm run test:release | npm run test:soak  [-- OPTION… NAME…]

  NAME                an area, a step, or the beginning of a path, such as test/actions/
  --list              print the areas of the selection, and run nothing
  --changed [COMMIT]  check only what differs from the commit (default HEAD), without servers
  --failed            repeat only the files and checks that failed in the last run of this command
  --shard I/N         run one of N parts of about the same duration
  --coverage          report the functions that no test has called
  --record-durations  update scripts/verify/durations.tsv from this run
  --serial            run one step and one test file at a time
  --fresh             do not resume an interrupted run
  --minutes N         the time budget of test:soak (default ${DEFAULT_MINUTES}, and none for a selection)
  --seed N            the seed of test:soak's fault and fuzz runs (default 1)`;

const FLAGS = ['list', 'changed', 'failed', 'coverage', 'record-durations', 'serial', 'fresh', 'help'];
const OPTIONS = Object.fromEntries([
  ...FLAGS.map((name) => [name, { type: 'boolean' }]),
  ...['suite', 'shard', 'minutes', 'seed'].map((name) => [name, { type: 'string' }]),
]);

function readNumber(values, name, fallback) {
  if (values[name] === undefined) return fallback;
  if (/^[1-9]\d*$/.test(values[name])) return Number(values[name]);
  throw new Error(`--${name} is ${JSON.stringify(values[name])}; it must be a positive integer`);
}

/**
 * @param {string[]} args
 * @param {string} folder holds the journals
 * @throws Error if the arguments are invalid, or select no test
 */
export function readArguments(args, folder) {
  const { values, positionals: names } = parseArgs({ args, allowPositionals: true, options: OPTIONS });
  const { suite = 'quick', changed, failed, shard } = values;
  if (changed && (failed || shard !== undefined || values.list))
    throw new Error('--changed cannot be combined with --failed, --shard or --list');
  const lastRunFile = resolve(folder, `${suite}.last`);
  const last = readLastFailures(lastRunFile);
  if (failed && last === undefined)
    throw new Error(
      '--failed needs an earlier run of this command in this checkout; run the command without it',
    );
  const seed = readNumber(values, 'seed', failed ? last.seed : 1);
  const isSelection = names.length > 0 || changed || failed || shard !== undefined;

  let plan = changed ? planForChanges(names[0] ?? 'HEAD') : selectNamed(SUITES[suite](seed), names);
  if (failed) plan = selectFailed(plan, last.failures);
  if (shard !== undefined) plan = selectShard(plan, shard, estimateSeconds);
  return {
    ...values,
    suite,
    names,
    seed,
    minutes: readNumber(values, 'minutes', isSelection ? Infinity : DEFAULT_MINUTES),
    plan: values.serial ? plan.flat(2).map((step) => [[step]]) : plan,
    // A run of a few files must not discard the results of an interrupted whole run.
    journal: resolve(folder, isSelection ? `${suite}-part` : suite),
    lastRunFile,
    earlierFailures: isSelection && last?.seed === seed ? last.failures : [],
  };
}
