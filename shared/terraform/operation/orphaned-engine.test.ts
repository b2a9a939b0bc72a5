import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, it, onTestFinished } from 'vitest';
import { processStart } from '../../../runtime/process-identity.js';
import { createInterruption } from './interruption.js';
import { waitForOrphanedEngine } from './orphaned-engine.js';

it.each([
  ['SIGINT', 'echo up; exec sleep 60', 60_000],
  ['SIGKILL', 'trap "" INT; echo up; exec sleep 60', 0],
])('sends %s even if the interrupt cannot be recorded [T7.7]', async (signal, script, killAfterMs) => {
  const child = spawn('/bin/sh', ['-c', script], { detached: true });
  onTestFinished(() => void child.kill('SIGKILL'));
  const exit = once(child, 'exit');
  await once(child.stdout, 'data');
  const interruption = createInterruption();
  interruption.interrupt({ by: 'request' });
  interruption.kill({ reason: 'asked' });
  await waitForOrphanedEngine({
    engine: { pid: child.pid, startTime: await processStart(child.pid) },
    leader: child.pid,
    interruption,
    wasInterrupted: false,
    noteInterrupt: () => Promise.reject(new Error('disk full')),
    killAfterMs,
  });
  expect(await exit).toEqual([null, signal]);
});
