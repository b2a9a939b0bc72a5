import { execFileSync } from 'node:child_process';
import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { appendResult, closeJournal, lockJournal, openJournal, readResults } from './journal.js';
import { runPlan } from './run-plan.js';
import { runStep } from './run-step.js';
import { SUITES } from './steps.js';
import { concludeRun, formatCounts, listFindings } from './summary.js';

function createJournal() {
  const folder = mkdtempSync(join(tmpdir(), 'journal-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  openJournal(folder, 'code');
  return folder;
}
const filesOf = (plan) => plan.flat(2).flatMap(({ files = [] }) => files);

async function run(journal, step, more = {}) {
  const output = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  const options = { journal, live: false, signal: new AbortController().signal, minutesLeft: 45, ...more };
  await runStep({ name: 'step', limitMinutes: 2, ...step }, options).finally(() => output.mockRestore());
  return readResults(journal);
}

describe('the four test commands', () => {
  it('run every test file in git', () => {
    const planned = Object.values(SUITES).flatMap((plan) => filesOf(plan(1)));
    const tracked = execFileSync('git', ['ls-files', '*.test.*s', '*.test.*sx'], { encoding: 'utf8' });
    expect(
      tracked
        .trimEnd()
        .split('\n')
        .filter((file) => !planned.includes(file)),
    ).toEqual([]);
  });
});

describe('the journal', () => {
  it('is refused to a second run', () => {
    const journal = join(createJournal(), 'full');
    expect([lockJournal(journal), lockJournal(journal)]).toEqual([undefined, process.pid]);
  });

  it('forgets the build, so that a resumed run repeats it', () => {
    const journal = createJournal();
    for (const step of ['build', 'unit']) appendResult(journal, { step });
    openJournal(journal, 'code', ['build']);
    expect(readResults(journal)).toMatchObject([{ step: 'unit' }]);
  });

  it('keeps the complete lines of an interrupted run of the same code, and of no other run', () => {
    const journal = createJournal();
    const reopen = (digest) => (openJournal(journal, digest), readResults(journal).length);
    appendResult(journal, { step: 'a' });
    appendFileSync(join(journal, 'results.jsonl'), '{"step":');
    expect(reopen('code')).toBe(1);
    appendResult(journal, { step: 'b' });
    expect([reopen('code'), reopen('edited')]).toEqual([2, 0]);
    appendResult(journal, { step: 'a' });
    closeJournal(journal);
    expect(reopen('edited')).toBe(0);
  });
});

const script = (code) => ({ command: [process.execPath, '-e', code] });

describe('a run', () => {
  it.each([
    ['lint', 1],
    ['types', 1],
    ['page-types', 1],
    ['format', 3],
  ])('whose step %s fails ends after %i steps', async (name, count) => {
    const log = vi.spyOn(console, 'log').mockReturnValue();
    onTestFinished(() => log.mockRestore());
    const failing = {
      ...SUITES.full(1)
        .flat(2)
        .find((step) => step.name === name),
      ...script('process.exit(1)'),
    };
    const [next, last] = ['next', 'last'].map((other) => ({ name: other, limitMinutes: 1, ...script('') }));
    const journal = createJournal();
    await runPlan({ plan: [[[failing, next]], [[last]]], minutes: 5, journal }, new AbortController().signal);
    expect(readResults(journal)).toHaveLength(count);
  });

  const plan = SUITES.full(1);
  const built = { step: 'build', passed: 1, failed: [], skipped: [] };

  it('does not pass if only the build has', () => {
    const skipped = { ...built, step: 'integration', passed: 0, skipped: [{}] };
    expect(concludeRun({ plan }, [built, skipped])).toEqual({
      exitCode: 1,
      lastLine: expect.stringContaining('no test ran'),
    });
  });

  it('of the last failures reports that it is partial', () => {
    const results = [{ ...built, step: 'unit' }];
    expect(concludeRun({ plan }, results)).toEqual({
      exitCode: 0,
      lastLine: '1 passed, 0 failed, 0 skipped',
    });
    expect(concludeRun({ plan, failed: true }, results).lastLine).toContain('a partial result');
  });
});

describe('a step', () => {
  const endless = script('setInterval(() => {}, 1000)');

  it('that has failed is not retried by a resumed run', async () => {
    const journal = createJournal();
    await run(journal, script('process.exit(3)'));
    expect(listFindings(await run(journal, script('')))).toEqual(['FAIL step\n       exited with 3']);
  });

  it('fails at its time limit, has no result if it is interrupted, and is skipped beyond the budget', async () => {
    expect(listFindings(await run(createJournal(), { ...endless, limitMinutes: 0.001 }))[0]).toContain(
      'timed out',
    );
    expect(await run(createJournal(), endless, { signal: AbortSignal.timeout(50) })).toEqual([]);
    expect(formatCounts(await run(createJournal(), { ...endless, expectedMinutes: 46 }))).toBe(
      '0 passed, 0 failed, 1 skipped',
    );
  });

  it('records failed hooks, unhandled errors and the reasons of skipped tests', async () => {
    const journal = createJournal();
    writeFileSync(
      join(journal, 'sample.test.js'),
      `it('passes', () => { Promise.reject(new Error('stray')); return new Promise((done) => setTimeout(done, 10)); });
       it('needs root', ({ skip }) => skip('not root'));
       afterAll(() => { throw new Error('no teardown'); });`,
    );
    const results = await run(journal, { command: ['vitest', 'run', '--globals', '--root', journal] });
    expect(formatCounts(results)).toBe('1 passed, 2 failed, 1 skipped');
    for (const why of ['not root', 'stray', 'no teardown'])
      expect(listFindings(results).join()).toContain(why);
  });

  it('fails a file that Vitest did not run', async () => {
    const journal = createJournal();
    const step = {
      command: ['vitest', 'run', '--passWithNoTests', '--root', journal],
      files: ['lost.test.ts'],
    };
    expect(listFindings(await run(journal, step))).toEqual([
      'FAIL lost.test.ts > the file\n       has no result: Vitest did not run it',
    ]);
  });
});
