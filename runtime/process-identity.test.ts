import { spawn } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { parseProcStat, processIdentity } from './process-identity.js';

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
    });
  });

  it('returns undefined for an invalid stat line', () => {
    expect(parseProcStat('nonsense')).toBeUndefined();
  });
});
