import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { readArguments } from './arguments.js';
import { estimateSeconds } from './durations.js';
import { appendResult, openJournal, UNHANDLED_ERROR } from './journal.js';
import { rememberRun } from './last-run.js';
import { listAreas, listItems } from './select.js';

let folder;
beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), 'test-runs-'))));
afterEach(() => rmSync(folder, { recursive: true }));

const read = (line) => readArguments(`--suite ${line}`.split(' '), folder);
const itemsOf = (line) => listItems(read(line).plan);
const namesOf = (...lines) =>
  lines
    .flatMap(itemsOf)
    .map(({ step, file }) => file ?? step.name)
    .sort((a, b) => a.localeCompare(b));

describe.each(['quick', 'full', 'release', 'soak'])('every test of the %s suite', (suite) => {
  it('is in exactly one area', () => {
    expect(namesOf(...listAreas(itemsOf(suite)).map((area) => `${suite} ${area}`))).toEqual(namesOf(suite));
  });

  it.each([1, 4, 7])('is in exactly one of %i shards', (count) => {
    const shards = Array.from({ length: count }, (_, index) => `${suite} --shard ${index + 1}/${count}`);
    expect(namesOf(...shards)).toEqual(namesOf(suite));
  });
});

it('balances the shards, and keeps the check of the SQL grammar with the tests that send SQL', () => {
  const shards = [1, 2, 3, 4].map((index) => itemsOf(`full --shard ${index}/4`));
  const seconds = shards.map(estimateSeconds);
  expect(Math.max(...seconds) / Math.min(...seconds)).toBeLessThan(1.05);
  expect(shards.filter((items) => listAreas(items).includes('task-flow'))).toHaveLength(1);
});

it('selects a system with its models, console and crash tests, and keeps the build', () => {
  expect(
    read('full placement')
      .plan.flat(2)
      .map(({ name }) => name),
  ).toEqual(['build', 'programs', 'models', 'integration']);
  expect(namesOf('full placement').filter((file) => !file.includes('/placement/'))).toEqual([
    'test/console/placement.test.ts',
    'test/systems/placement.test.ts',
  ]);
});

it('selects all areas of plans by their first word', () => {
  expect(namesOf('full checks plans terraform placement migration task-flow')).toEqual(namesOf('full'));
});

it.each([
  [
    'full plan',
    'this command has no tests for "plan"; give a path of its tests, or one of: checks, migration',
  ],
  ['release test/actions/', 'no tests for "test/actions/"'],
  ['full build', 'no tests for "build"'],
  ...['0/4', '5/4', '2', '1/0', 'a/b'].map((shard) => [
    `full --shard ${shard}`,
    `--shard is "${shard}"; it must be I/N`,
  ]),
  ['full lint --shard 2/2', 'N must be at most 1'],
  ['full --failed', '--failed needs an earlier run'],
])('refuses %s', (line, message) => {
  expect(() => read(line)).toThrow(message);
});

describe('--failed', () => {
  const [JOB, WAIT] = ['test/actions/job.test.ts', 'test/actions/wait.test.ts'];
  const failed = [{ test: 'a test', why: '' }];
  function finishRun(line, ...results) {
    const { journal, lastRunFile, seed, earlierFailures } = read(line);
    openJournal(journal);
    rememberRun(lastRunFile, { journal, seed, earlierFailures });
    for (const result of results) appendResult(journal, { step: 'integration', ...result });
  }

  it('repeats a failure until it has passed, also if a run did not reach it', () => {
    finishRun('full', { file: JOB, failed }, { file: WAIT, passed: 1 }, { step: 'format', failed });
    expect(namesOf('full --failed')).toEqual(['format', JOB]);
    finishRun('full --failed', { step: 'build', failed });
    finishRun('full format', { step: 'format', passed: 1 });
    expect(namesOf('full --failed')).toEqual([JOB]);
    finishRun('full --failed', { file: JOB, passed: 1 });
    expect(() => read('full --failed')).toThrow('the last run has no failed test');
  });

  it.each([
    [WAIT, [WAIT]],
    ['unknown file', [JOB, WAIT]],
  ])('repeats what can have caused an unhandled error in %s', (test, files) => {
    finishRun('full plans', { file: JOB }, { file: WAIT }, { file: UNHANDLED_ERROR, failed: [{ test }] });
    expect(namesOf('full --failed')).toEqual(files);
  });

  it('records the statements again for the SQL grammar', () => {
    finishRun('full', { step: 'sql-grammar', failed });
    expect(namesOf('full --failed')).toEqual(namesOf('full task-flow'));
  });

  it('keeps the seed', () => {
    finishRun('soak --seed 7', { step: 'fuzz-undo', failed });
    expect(itemsOf('soak --failed')[0].step.command.join(' ')).toContain('--seed 7');
  });
});
