import { join } from 'node:path';
import { expect, it } from 'vitest';
import { readJson, releasesWith } from './releases.js';
import { readBackup } from './samples/backup.js';

it.each(releasesWith('backup'))('the backup archive of release $name opens whole', async ({ folder }) => {
  expect(await readBackup(join(folder, 'backup', 'drover.tar'))).toMatchObject(
    readJson<object>(folder, 'backup', 'contents.json'),
  );
});
