import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { runEngine, type EngineRun } from './engine-process.js';
import {
  createInterruption,
  interruptOnSignals,
  type Interruption,
} from '../../../shared/terraform/operation/interruption.js';

let folder: string;
let interruption: Interruption;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'drover-engine-'));
  interruption = createInterruption();
});
afterEach(() => rm(folder, { recursive: true, force: true }));

/** Runs a script as the engine. A script prints `up` once its signal handlers are installed. */
const run = (script: string, over: Partial<EngineRun> = {}) =>
  runEngine({
    program: '/bin/sh',
    args: ['-c', script],
    folder,
    env: { PATH: process.env.PATH ?? '' },
    out: join(folder, 'out'),
    err: join(folder, 'err'),
    interruption,
    killAfterMs: 200,
    isKilledBySelf: false,
    ...over,
  });
const readOutput = (): Promise<string> => readFile(join(folder, 'out'), 'utf8').catch(() => '');
async function waitUntilUp(): Promise<void> {
  while (!(await readOutput()).includes('up')) await sleep(5);
}
const COUNT_INTERRUPTS =
  'n=0; trap "n=$((n+1)); echo got $n" INT; echo up; i=0; while [ $i -lt 40 ]; do sleep 0.02; i=$((i+1)); done; exit $n';

describe('an engine process', () => {
  it('appends its output to files and returns its exit code', async () => {
    expect(await run('echo one; echo two >&2; exit 3')).toEqual({ kind: 'exited', code: 3 });
    await run('echo three');
    expect(await readOutput()).toBe('one\nthree\n');
    expect(await readFile(join(folder, 'err'), 'utf8')).toBe('two\n');
  });

  it('throws if it cannot be started', async () => {
    await expect(run('', { program: '/no/such/engine' })).rejects.toThrow(/ENOENT/);
  });

  it('receives only one SIGINT for repeated interrupts [T7.7]', async () => {
    const end = run(COUNT_INTERRUPTS);
    await waitUntilUp();
    for (let i = 0; i < 5; i += 1) interruption.interrupt({ by: 'outside', reason: String(i) });
    expect(await end).toEqual({ kind: 'exited', code: 1 });
    expect(interruption.cause()).toMatchObject({ by: 'outside', reason: '0' });
  });

  it('is interrupted even if the interrupt cannot be recorded', async () => {
    const end = run(COUNT_INTERRUPTS, { beforeInterrupt: () => Promise.reject(new Error('disk full')) });
    await waitUntilUp();
    interruption.interrupt({ by: 'request' });
    expect(await end).toEqual({ kind: 'exited', code: 1 });
  });

  it('gets time to install its handler even if the interrupt cannot be recorded', async () => {
    const end = run(`sleep 0.2; ${COUNT_INTERRUPTS}`, {
      beforeInterrupt: () => Promise.reject(new Error('disk full')),
    });
    interruption.interrupt({ by: 'request' });
    expect(await end).toEqual({ kind: 'exited', code: 1 });
  });

  it('receives SIGINT only after the interrupt is recorded', async () => {
    const seen: string[] = [];
    const end = run(COUNT_INTERRUPTS, {
      beforeInterrupt: async () => {
        await sleep(50);
        seen.push(await readOutput());
      },
    });
    await waitUntilUp();
    interruption.interrupt({ by: 'request' });
    await end;
    expect(seen).toEqual(['up\n']);
  });

  it('is killed automatically after an interrupt, if so configured [T7.7]', async () => {
    const startedAt = Date.now();
    const end = run('trap "" INT; echo up; exec sleep 30', { isKilledBySelf: true });
    await waitUntilUp();
    interruption.interrupt({ by: 'request' });
    expect(await end).toEqual({ kind: 'signalled', signal: 'SIGKILL', byUs: true });
    expect(Date.now() - startedAt).toBeGreaterThanOrEqual(200);
  });

  it('is not killed without an interrupt or before the grace period ends', async () => {
    const end = run('trap "" INT; echo up; exec sleep 30');
    await waitUntilUp();
    interruption.kill({ reason: 'asked' });
    await sleep(250);
    expect(await Promise.race([end, sleep(1, 'runs')])).toBe('runs');
    interruption.interrupt({ by: 'request' });
    await sleep(100);
    expect(await Promise.race([end, sleep(1, 'runs')])).toBe('runs');
    expect(await end).toEqual({ kind: 'signalled', signal: 'SIGKILL', byUs: true });
  });

  it('is killed after the grace period given in the kill request [T7.7] [T15.2]', async () => {
    const end = run('trap "" INT; echo up; exec sleep 30', { isKilledBySelf: true, killAfterMs: 20_000 });
    await waitUntilUp();
    interruption.interrupt({ by: 'request' });
    const startedAt = Date.now();
    interruption.kill({ reason: 'asked', afterMs: 300 });
    expect(await end).toEqual({ kind: 'signalled', signal: 'SIGKILL', byUs: true });
    expect(Date.now() - startedAt).toBeGreaterThanOrEqual(290);
    expect(Date.now() - startedAt).toBeLessThan(10_000);
  });

  it('is not killed at once if its grace period exceeds the limit of a Node.js timer [T7.7]', async () => {
    const end = run(COUNT_INTERRUPTS, { isKilledBySelf: true, killAfterMs: 2 ** 32 });
    await waitUntilUp();
    interruption.interrupt({ by: 'request' });
    expect(await end).toEqual({ kind: 'exited', code: 1 });
  });

  it('is interrupted but not killed when it times out', async () => {
    expect(await run(COUNT_INTERRUPTS, { timeoutMs: 300 })).toEqual({ kind: 'exited', code: 1 });
    expect(interruption.cause()).toMatchObject({ by: 'timeout' });
  });

  it('reports an external kill as not caused by the runner', async () => {
    const end = run('kill -9 $$');
    expect(await end).toEqual({ kind: 'signalled', signal: 'SIGKILL', byUs: false });
  });
});

it('signals interrupt the engine instead of terminating the runner, and only the first one counts [T7.7]', () => {
  const handlers = new Map<string, () => void>();
  interruptOnSignals(interruption, {
    on: (signal: string, handler: () => void) => handlers.set(signal, handler),
  } as unknown as NodeJS.Process);
  expect([...handlers.keys()]).toEqual(['SIGINT', 'SIGTERM', 'SIGHUP']);
  handlers.get('SIGTERM')!();
  handlers.get('SIGINT')!();
  expect(interruption.cause()).toMatchObject({ by: 'outside', reason: 'the runner received SIGTERM' });
});
