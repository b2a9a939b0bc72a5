import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { folderPaths, readOperationFolder } from './folder.js';
import { recordInterrupt } from './record-interrupt.js';

it('allows only one interrupt, even if its cause is not on disk [T7.7]', async () => {
  const paths = folderPaths(await mkdtemp(join(tmpdir(), 'drover-interrupt-')));
  onTestFinished(() => rm(paths.root, { recursive: true }));
  await writeFile(paths.lock, '{}');
  const cause = { by: 'request', at: '2026-01-01T00:00:00Z' } as const;
  expect(await recordInterrupt(paths, cause)).toBe(true);
  expect((await readOperationFolder(paths)).interrupted).toEqual(cause);
  await rm(paths.interrupted);
  expect(await recordInterrupt(paths, cause)).toBe(false);
});
