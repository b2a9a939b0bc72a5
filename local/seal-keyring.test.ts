import { mkdtemp, readFile, rm, stat, chmod } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { parseSealKeys } from '../api/core/seal.js';
import { ensureSealKeyring } from './seal-keyring.js';

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'drover-seal-'));
});
afterEach(() => rm(folder, { recursive: true, force: true }));

it('creates a keyring with one key that only its owner can read, and preserves existing keys', async () => {
  const path = join(folder, 'data', 'ring.json');
  await ensureSealKeyring(path);
  const created = await readFile(path, 'utf8');
  expect(parseSealKeys(JSON.parse(created) as Record<string, string>)).toHaveLength(1);
  expect((await stat(path)).mode & 0o777).toBe(0o600);
  await chmod(path, 0o644);
  await ensureSealKeyring(path);
  expect(await readFile(path, 'utf8')).toBe(created);
  expect((await stat(path)).mode & 0o777).toBe(0o600);
});
