/**
 * `npm run fuzz`: submits random scenarios to the bridge's admission and start logic until enough objects have been
 * checked. With `--undo`, it runs and undoes sequences of actions instead.
 */
import { parseArgs } from 'node:util';
import fc from 'fast-check';
import { emptyFuzzCounts, admissionProperty } from './properties.js';
import { undoProperty } from './undo/scenario.js';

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

const startedAt = Date.now();
const target = values.undo ? undoTarget() : admissionTarget();
let seed = first;
for (; target.seen() < cases; seed += 1) {
  const result = await target.check({
    seed,
    numRuns: BATCH,
    ...(values.path !== undefined && { path: values.path }),
    // A batch takes seconds, so this limits the shrinking of a failure.
    interruptAfterTimeLimit: 60_000,
  });
  if (result.failed) {
    const { errorInstance, counterexamplePath } = result;
    const reason =
      errorInstance instanceof Error ? (errorInstance.stack ?? errorInstance.message) : String(errorInstance);
    const how = `${values.undo ? '--undo ' : ''}--seed ${seed} --cases 1 --path ${counterexamplePath ?? '0'}`;
    process.stdout.write(
      `FAILED after ${target.seen()} cases\n${reason}\n\nto reproduce: npm run fuzz -- ${how}\n`,
    );
    process.exit(1);
  }
  if (values.path !== undefined) break;
  const seconds = ((Date.now() - startedAt) / 1000).toFixed(0);
  process.stdout.write(
    `${target.seen()} cases of ${cases} (seed ${seed}): ${target.summary()}, ${seconds} s\n`,
  );
}
process.stdout.write(`passed: ${target.seen()} cases (${target.summary()}), seeds ${first} to ${seed - 1}\n`);

interface Batch {
  seed: number;
  numRuns: number;
  path?: string;
  interruptAfterTimeLimit: number;
}

interface FuzzTarget {
  check(
    options: Batch,
  ): Promise<Pick<fc.RunDetails<unknown>, 'failed' | 'errorInstance' | 'counterexamplePath'>>;
  /** Number of cases checked so far. */
  seen(): number;
  /** A human-readable summary of those cases. */
  summary(): string;
}

function admissionTarget(): FuzzTarget {
  const counts = emptyFuzzCounts();
  return {
    check: (options) => fc.check(admissionProperty(counts), options),
    seen: () => counts.objects,
    summary: () =>
      `${counts.stories} scenarios: ${counts.accepted} admitted, ${counts.refused} rejected, ${counts.runs} runs (${counts.reverts} reverts)`,
  };
}

function undoTarget(): FuzzTarget {
  const counts = { stories: 0, steps: 0 };
  return {
    check: (options) => fc.check(undoProperty(counts), options),
    seen: () => counts.stories,
    summary: () => `${counts.steps} forward and undo steps`,
  };
}
