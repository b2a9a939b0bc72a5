import { readFileSync } from 'node:fs';
import { expect, it, vi } from 'vitest';
import { checkTemporalVersion, MIN_TEMPORAL } from './temporal-version.js';
import type { TemporalVersionSource } from './temporal-version.js';

async function check(version: string, overrides: Partial<TemporalVersionSource> = {}) {
  const log = { info: vi.fn<() => void>(), warn: vi.fn<() => void>() };
  const server = {
    address: 'temporal:7233',
    readVersion: () => Promise.resolve(version),
    isInUse: () => Promise.resolve(false),
    ...overrides,
  };
  await checkTemporalVersion(server, log);
  return log;
}
const unavailable = (): Promise<never> => Promise.reject(new Error('unavailable'));

it.each(['1.25.0', '1.25.0-rc.1', 'v1.32.1', '1.100.0', '2.0.0'])('accepts %s', async (version) => {
  expect((await check(version)).warn).not.toHaveBeenCalled();
});

it.each(['1.24.3', '1.9.0', '0.29.0'])('rejects a new installation on %s', async (version) => {
  await expect(check(version)).rejects.toThrow(
    `Temporal at temporal:7233 is version ${version}, but Drover needs 1.25 or newer: upgrade the server, or set TEMPORAL_ADDRESS to a newer one`,
  );
});

it.each([
  ['already uses', () => Promise.resolve(true)],
  ['may already use', unavailable],
])('only warns an installation that %s an old server', async (_, isInUse) => {
  const { warn } = await check('1.24.3', { isInUse });
  expect(warn).toHaveBeenCalledWith(expect.anything(), expect.stringContaining('needs 1.25 or newer'));
});

it('accepts a server whose version is unknown, and logs that it was not checked', async () => {
  for (const log of [await check(''), await check('cloud'), await check('', { readVersion: unavailable })])
    expect(log.info).toHaveBeenCalledWith(expect.anything(), expect.stringContaining('not checked'));
});

it('enforces the minimum that the install page names', () => {
  const { major, minor } = MIN_TEMPORAL;
  expect(readFileSync('docs/operate/install.md', 'utf8')).toContain(
    `Temporal server ${major}.${minor} or newer`,
  );
});
