import { afterEach, describe, expect, it, vi } from 'vitest';
import { openReloadingKeyring } from './keyring.js';
import type { ReloadingKeyring } from './keyring.js';

let keyring: ReloadingKeyring<number> | undefined;
afterEach(() => {
  keyring?.close();
  vi.useRealTimers();
});

describe('a keyring', () => {
  it('reloads periodically', async () => {
    vi.useFakeTimers();
    let content = 1;
    keyring = await openReloadingKeyring({
      read: () => Promise.resolve(content),
      maxAgeMs: 1000,
      onFault: fail,
    });
    content = 2;
    expect(keyring.current()).toBe(1);
    await vi.advanceTimersByTimeAsync(1000);
    expect(keyring.current()).toBe(2);
  });

  it('reloads on demand, with a minimum interval', async () => {
    let now = 0;
    let reads = 0;
    keyring = await openReloadingKeyring({
      read: () => Promise.resolve((reads += 1)),
      minAgeMs: 1000,
      now: () => now,
      onFault: fail,
    });
    now = 999;
    expect(await keyring.reload()).toBe(1);
    now = 1000;
    expect(await Promise.all([keyring.reload(), keyring.reload()])).toEqual([2, 2]);
    expect(await keyring.reload()).toBe(2);
    expect(keyring.current()).toBe(2);
  });

  it('keeps its keys and reports the error when a reload fails', async () => {
    const faults: unknown[] = [];
    const readings = [Promise.resolve(7), Promise.reject(new Error('gone'))];
    let now = 1;
    keyring = await openReloadingKeyring({
      read: () => readings.shift() ?? Promise.resolve(8),
      minAgeMs: 0,
      now: () => now,
      onFault: (error) => faults.push(error),
    });
    now = 2;
    expect(await keyring.reload()).toBe(7);
    expect(faults).toEqual([new Error('gone')]);
    expect(keyring.loadedAt()).toBe(1);
    now = 3;
    expect(await keyring.reload()).toBe(8);
    expect(keyring.loadedAt()).toBe(3);
  });

  it('retries the first read if onWait is set', async () => {
    const waits: unknown[] = [];
    const readings = [Promise.reject(new Error('not yet')), Promise.resolve(7)];
    keyring = await openReloadingKeyring({
      read: () => readings.shift() ?? Promise.resolve(8),
      onWait: (error) => waits.push(error),
      onFault: fail,
    });
    expect(keyring.current()).toBe(7);
    expect(waits).toEqual([new Error('not yet')]);
  });

  it('fails to open if the first read fails', async () => {
    await expect(
      openReloadingKeyring({ read: () => Promise.reject(new Error('gone')), onFault: fail }),
    ).rejects.toThrow('gone');
  });
});

function fail(error: unknown): void {
  throw error;
}
