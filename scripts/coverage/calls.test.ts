import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { prepareCoverage } from '../verify/coverage.js';
import { readCalls } from './calls.js';
import { listEnclosing, listFunctions } from './functions.js';

it('finds the called functions of a process that was killed, in their TypeScript source', async () => {
  const journal = mkdtempSync(join(tmpdir(), 'coverage-'));
  onTestFinished(() => rmSync(journal, { recursive: true }));
  const env = prepareCoverage(journal);
  const script = `import('./dist/runtime/journal/names.js').then(({ nameRunRecord }) => {
    nameRunRecord('claim', 'uid');
    setTimeout(() => process.kill(process.pid, 'SIGKILL'), 1500);
  })`;
  expect(spawnSync(process.execPath, ['-e', script], { env }).signal).toBe('SIGKILL');

  const called = [];
  for await (const { file, at } of readCalls(env.VERIFY_COVERAGE))
    called.push(`${file} ${listEnclosing(listFunctions(readFileSync(file, 'utf8'), 'ts'), at).at(-1).name}`);
  expect(called).toEqual([
    'runtime/journal/names.ts formatRecordName',
    'runtime/journal/names.ts nameRunRecord',
  ]);
});
