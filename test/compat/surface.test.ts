/** Programs written against a release keep working: nothing in its public surface may disappear. Additions are free. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, it } from 'vitest';
import { releasesWith } from './releases.js';
import { listPublicSurface } from './surface/index.js';

let current: Set<string>;
beforeAll(async () => {
  current = new Set(await listPublicSurface());
}, 120_000);

it.each(releasesWith('surface.txt'))(
  'the public surface of release $name still exists',
  async ({ folder }) => {
    const recorded = (await readFile(join(folder, 'surface.txt'), 'utf8')).trimEnd().split('\n');
    expect(
      recorded.filter((item) => !current.has(item)),
      'these released items have disappeared; restore them, or keep the old names as aliases',
    ).toEqual([]);
  },
);
