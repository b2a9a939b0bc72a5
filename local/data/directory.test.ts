import { chmod, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { dataDirProblem, createDataDir } from './directory.js';
import { doctor, up } from '../index.js';

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'drover-dir-'));
});
afterEach(async () => {
  await chmod(folder, 0o700);
  await rm(folder, { recursive: true, force: true });
});

describe('a data directory', () => {
  it('that does not exist can be created, and checking it does not create it', async () => {
    const root = join(folder, 'a', 'b');
    expect(await dataDirProblem(root)).toBeUndefined();
    expect(await readdir(folder)).toEqual([]);
    await createDataDir(root);
    expect(await readdir(join(folder, 'a'))).toEqual(['b']);
  });

  it('that is a file or is under one is reported by up and doctor before any change', async () => {
    const file = join(folder, 'file');
    await writeFile(file, '');
    for (const dataDir of [file, join(file, 'below')]) {
      await expect(up({ dataDir, progress: () => undefined })).rejects.toThrow(
        `the data dir ${dataDir} cannot be used: ${file} is not a directory; choose another with --data-dir`,
      );
      expect(await doctor({ dataDir })).toContainEqual(
        expect.objectContaining({
          subject: 'data dir',
          level: 'problem',
          message: `${file} is not a directory`,
        }),
      );
    }
  });

  // File permissions do not apply to root.
  it.skipIf(process.getuid?.() === 0)(
    'that is not writable is reported with a readable message',
    async () => {
      await chmod(folder, 0o500);
      for (const dataDir of [folder, join(folder, 'new')]) {
        const problem = `${folder} cannot be written: permission denied`;
        await expect(createDataDir(dataDir)).rejects.toThrow(problem);
        expect(await doctor({ dataDir })).toContainEqual(
          expect.objectContaining({ subject: 'data dir', level: 'problem', message: problem }),
        );
      }
    },
  );
});
