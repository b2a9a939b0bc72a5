import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { startDetached, stopProcess, waitReady, type ProcessSpec } from './processes.js';
import { isRecordedProcessAlive } from '../data/state.js';

const folders: string[] = [];
afterEach(async () => {
  for (const folder of folders.splice(0)) await rm(folder, { recursive: true, force: true });
});

async function spec(script: string, over: Partial<ProcessSpec> = {}): Promise<ProcessSpec> {
  const folder = await mkdtemp(join(tmpdir(), 'drover-process-'));
  folders.push(folder);
  return {
    name: 'worker',
    command: process.execPath,
    args: ['-e', script],
    log: join(folder, 'worker.log'),
    ready: () => Promise.resolve(true),
    readyTimeoutMs: 10_000,
    ...over,
  };
}

describe('started processes', () => {
  it('run with the given environment, write to their log, and stop', async () => {
    const script = 'console.log(process.env.FOO, process.env.GONE); setInterval(() => {}, 1000)';
    process.env['GONE'] = 'still here';
    const processSpec = await spec(script, { env: { FOO: 'bar', GONE: undefined } });
    const record = await startDetached(processSpec);
    delete process.env['GONE'];
    expect(await isRecordedProcessAlive(record)).toBe(true);
    expect(await stopProcess(record, 5000)).toBe('stopped');
    expect(await isRecordedProcessAlive(record)).toBe(false);
    expect(await stopProcess(record, 5000)).toBe('was-not-running');
  });

  it('are killed when they ignore SIGTERM', async () => {
    let up = false;
    const processSpec = await spec(
      "process.on('SIGTERM', () => {}); console.log('on'); setInterval(() => {}, 1000)",
    );
    const record = await startDetached(processSpec);
    const { readFile } = await import('node:fs/promises');
    await waitReady(
      { ...processSpec, ready: async () => (up = (await readFile(processSpec.log, 'utf8')).includes('on')) },
      record,
    );
    expect(up).toBe(true);
    expect(await stopProcess(record, 200)).toBe('killed');
  });

  it('are not signaled when the PID belongs to a different process', async () => {
    const record = await startDetached(await spec('setInterval(() => {}, 1000)'));
    const impostor = { ...record, identity: 'another/1' };
    expect(await isRecordedProcessAlive(impostor)).toBe(false);
    expect(await stopProcess(impostor, 100)).toBe('was-not-running');
    expect(await isRecordedProcessAlive(record)).toBe(true);
    await stopProcess(record, 5000);
  });

  it('have their last log lines reported when they exit before they are ready', async () => {
    const processSpec = await spec("console.log('no license'); process.exit(3)", {
      ready: () => Promise.resolve(false),
    });
    const failure = startDetached(processSpec).then((record) => waitReady(processSpec, record));
    await expect(failure).rejects.toThrow(/worker.*\n.*no license/s);
  });

  it('report the binary that could not be started', async () => {
    const processSpec = await spec('', { command: '/no/such/program' });
    await expect(startDetached(processSpec)).rejects.toThrow(
      /worker \(\/no\/such\/program\) did not start: .*ENOENT/,
    );
  });
});
