/**
 * `npm run fuzz`: submits random scenarios to the bridge's admission and start logic until enough objects have been
 * checked. With `--undo`, it runs and undoes sequences of actions instead.
 */
import { parseArgs } from 'node:util';
import fc from 'fast-check';
import { noCounts, storyProperty } from './properties.js';
import { undoProperty } from './undo/story.js';

const HELP = `Generates random valid and invalid objects. Checks that admission never crashes, that admitted objects are valid when
their run starts, and that everything the data model allows is admitted. No server is needed.

  --cases N   number of objects to check, or of sequences to undo (default 100000)
  --undo      instead, run sequences of actions on one object in memory and check that undo restores it exactly
  --seed N    random seed; the same seed generates the same cases (default: from the clock)
  --path P    run only the case that a failure reported
`;
/** Scenarios per batch. Each batch has its own seed and prints one progress line. */
const BATCH = 100;

const { values } = parseArgs({
  options: {
    cases: { type: 'string', default: '100000' },
    seed: { type: 'string' },
    path: { type: 'string' },
    undo: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
});
if (values.help) {
  process.stdout.write(HELP);
  process.exit(0);
}
const cases = Number(values.cases);
const first = Number(values.seed ?? Date.now() % 2 ** 31);
if (!Number.isInteger(cases) || cases < 1 || !Number.isInteger(first)) {
  process.stderr.write(`--cases and --seed must be integers\n\n${HELP}`);
  process.exit(2);
}

const began = Date.now();
const work = values.undo ? undoing() : admitting();
let seed = first;
for (; work.seen() < cases; seed += 1) {
  const result = await work.check({
    seed,
    numRuns: BATCH,
    ...(values.path !== undefined && { path: values.path }),
    interruptAfterTimeLimit: 10 * 60_000,
  });
  if (result.failed) {
    const { errorInstance, counterexamplePath } = result;
    const reason =
      errorInstance instanceof Error ? (errorInstance.stack ?? errorInstance.message) : String(errorInstance);
    const how = `${values.undo ? '--undo ' : ''}--seed ${seed} --cases 1 --path ${counterexamplePath ?? '0'}`;
    process.stdout.write(
      `FAILED after ${work.seen()} cases\n${reason}\n\nto reproduce: npm run fuzz -- ${how}\n`,
    );
    process.exit(1);
  }
  if (values.path !== undefined) break;
  const seconds = ((Date.now() - began) / 1000).toFixed(0);
  process.stdout.write(`${work.seen()} cases of ${cases} (seed ${seed}): ${work.told()}, ${seconds} s\n`);
}
process.stdout.write(`passed: ${work.seen()} cases (${work.told()}), seeds ${first} to ${seed - 1}\n`);

interface Batch {
  seed: number;
  numRuns: number;
  path?: string;
  interruptAfterTimeLimit: number;
}

interface Work {
  check(
    options: Batch,
  ): Promise<Pick<fc.RunDetails<unknown>, 'failed' | 'errorInstance' | 'counterexamplePath'>>;
  /** Number of cases checked so far. */
  seen(): number;
  /** A human-readable summary of those cases. */
  told(): string;
}

function admitting(): Work {
  const counts = noCounts();
  return {
    check: (options) => fc.check(storyProperty(counts), options),
    seen: () => counts.objects,
    told: () =>
      `${counts.stories} scenarios: ${counts.accepted} admitted, ${counts.refused} rejected, ${counts.runs} runs (${counts.reverts} reverts)`,
  };
}

function undoing(): Work {
  const counts = { stories: 0, steps: 0 };
  return {
    check: (options) => fc.check(undoProperty(counts), options),
    seen: () => counts.stories,
    told: () => `${counts.steps} forward and undo steps`,
  };
}
