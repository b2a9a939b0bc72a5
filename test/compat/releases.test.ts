import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { CHECKSUM_FILE, listChecksums } from '../../scripts/compat/checksums.js';
import { RELEASES } from './releases.js';

it.each(RELEASES)('the files of release $name are as they were recorded', async ({ folder }) => {
  const recorded = await readFile(join(folder, CHECKSUM_FILE), 'utf8');
  expect(await listChecksums(folder), `${folder} must never change; restore it from git`).toBe(recorded);
});
