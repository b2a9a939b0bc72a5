import { execFileSync, spawn } from 'node:child_process';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { hasIdentity, parseProcStat, processIdentity } from './process-identity.js';

describe('processIdentity', () => {
  it('is stable for one process and differs between processes', async () => {
    const child = spawn(process.execPath, ['-e', 'setInterval(() => {}, 1000)']);
    const first = await processIdentity(child.pid!);
    expect(first).toBeDefined();
    expect(await processIdentity(child.pid!)).toBe(first);
    expect(await processIdentity(process.pid)).not.toBe(first);
    child.kill('SIGKILL');
    await new Promise((resolve) => child.once('exit', resolve));
    expect(await processIdentity(child.pid!)).toBeUndefined();
  });

  it('parses the session and start time after a process name with spaces and parentheses', () => {
    const rest = Array.from({ length: 30 }, (_, i) => String(i + 4)).join(' ');
    expect(parseProcStat(`77 (a (b) c) S ${rest}`)).toEqual({
      state: 'S',
      session: 6,
      startTicks: '22',
      cpuMs: 290,
    });
  });

  it('returns undefined for an invalid stat line', () => {
    expect(parseProcStat('nonsense')).toBeUndefined();
  });
});

describe('without /proc', () => {
  beforeEach(() => {
    const platform = vi.spyOn(process, 'platform', 'get').mockReturnValue('darwin');
    vi.stubEnv('TZ', 'JST-9');
    return () => {
      platform.mockRestore();
      vi.unstubAllEnvs();
    };
  });

  it('recognizes a process after the time zone has changed', async () => {
    const identity = await processIdentity(process.pid);
    vi.stubEnv('TZ', 'EST5');
    expect(await hasIdentity(process.pid, identity)).toBe(true);
    expect(await hasIdentity(process.pid, 'Thu Jan  1 00:00:00 1970')).toBe(false);
  });

  it('recognizes a process that an earlier release recorded in local time', async () => {
    const local = execFileSync('ps', ['-o', 'lstart=', '-p', String(process.pid)])
      .toString()
      .trim();
    expect(await processIdentity(process.pid)).not.toBe(local);
    expect(await hasIdentity(process.pid, local)).toBe(true);
  });
});
