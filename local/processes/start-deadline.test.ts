import { appendFile, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createStartDeadline } from './start-deadline.js';

it.each<[string, (seconds: number) => { cpuMs?: number; line?: string }, string]>([
  ['is idle', (s) => ({ cpuMs: s }), 'after 30 s, the last 30 s without progress'],
  ['repeats an error', (s) => ({ line: `${s} refused` }), 'after 40 s, the last 30 s without progress'],
  [
    'logs new lines for 100 s',
    (s) => ({ line: 'x'.repeat(Math.min(s, 100)) }),
    'after 130 s, the last 30 s without progress',
  ],
  [
    'gets 5% of a CPU for 200 s',
    (s) => ({ cpuMs: Math.min(s, 200) * 50 }),
    'after 230 s, the last 30 s without progress',
  ],
  ['spins', (s) => ({ cpuMs: s * 1000 }), 'after 600 s'],
])('ends the wait for a process that %s', async (_, behave, expected) => {
  const folder = await mkdtemp(join(tmpdir(), 'drover-deadline-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const record = { pid: 0, identity: '', command: [], startedAt: '', log: join(folder, 'log'), logFrom: 0 };
  let seconds = 0;
  const check = createStartDeadline([record], 30_000, {
    now: () => seconds * 1000,
    readCpuMs: () => Promise.resolve(behave(seconds).cpuMs),
  });
  let expired: string | undefined;
  while (expired === undefined) {
    seconds += 10;
    await appendFile(record.log, `${behave(seconds).line ?? ''}\n`);
    expired = await check();
  }
  expect(expired).toBe(expected);
});
