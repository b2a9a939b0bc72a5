import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { withLock } from './file-lock.js';
import { processIdentity } from './process-identity.js';

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'drover-lock-'));
});
afterEach(() => rm(folder, { recursive: true, force: true }));

describe('withLock', () => {
  it('admits one holder at a time and leaves no files behind', async () => {
    const path = join(folder, 'lock');
    let inside = 0;
    let most = 0;
    const one = (): Promise<void> =>
      withLock(path, { timeoutMs: 10_000 }, async () => {
        most = Math.max(most, ++inside);
        await sleep(5);
        inside--;
      });
    await Promise.all([one(), one(), one(), one()]);
    expect(most).toBe(1);
    expect(await readdir(folder)).toEqual([]);
  });

  it('takes over the lock of a process that has died', async () => {
    const path = join(folder, 'lock');
    await writeFile(path, JSON.stringify({ pid: process.pid, identity: 'an earlier process with this pid' }));
    expect(await withLock(path, { timeoutMs: 100 }, () => Promise.resolve('mine'))).toBe('mine');
  });

  it('leaves a stale lock to the process that is already taking it over', async () => {
    const path = join(folder, 'lock');
    await writeFile(path, 'stale');
    let late: Promise<string>;
    const next = JSON.stringify({ pid: process.pid, identity: await processIdentity(process.pid) });
    await withLock(`${path}.takeover`, { timeoutMs: 0 }, async () => {
      late = withLock(path, { timeoutMs: 0 }, () => Promise.resolve('entered')).catch(String);
      await sleep(100);
      await writeFile(path, next);
    });
    expect(await late).toContain(`held by process ${process.pid}`);
  });

  it('fails if the lock cannot be read', async () => {
    const path = join(folder, 'lock');
    await mkdir(path);
    await expect(withLock(path, { timeoutMs: 0 }, () => Promise.resolve())).rejects.toThrow('EISDIR');
  });

  it('names the holder when it times out', async () => {
    const path = join(folder, 'lock');
    const waits: number[] = [];
    await withLock(path, { timeoutMs: 100 }, async () => {
      const second = withLock(path, { timeoutMs: 50, onWait: (pid) => waits.push(pid) }, () =>
        Promise.resolve(),
      );
      await expect(second).rejects.toThrow(`held by process ${process.pid}`);
    });
    expect(waits).toEqual([process.pid]);
  });

  it('releases the lock when the callback throws', async () => {
    const path = join(folder, 'lock');
    const failing = withLock(path, { timeoutMs: 100 }, () => Promise.reject(new Error('boom')));
    await expect(failing).rejects.toThrow('boom');
    expect(await withLock(path, { timeoutMs: 100 }, () => Promise.resolve(1))).toBe(1);
  });
});
