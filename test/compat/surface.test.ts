/** Stored objects and running workflows keep working: no CRD field or workflow message of a release may disappear. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, it } from 'vitest';
import { releasesWith } from './releases.js';
import { listPublicSurface } from './surface/index.js';

/** The files of releases up to 0.4.0 also list commands, settings and other names that nothing stored depends on. */
const CHECKED_LINE = /^(crd|signal|query|update) /;

let current: Set<string>;
beforeAll(async () => {
  current = new Set(await listPublicSurface());
}, 120_000);

it.each(releasesWith('surface.txt'))(
  'the CRD fields and workflow messages of release $name still exist',
  async ({ folder }) => {
    const lines = (await readFile(join(folder, 'surface.txt'), 'utf8')).split('\n');
    const recorded = lines.filter((line) => CHECKED_LINE.test(line));
    expect(recorded).not.toEqual([]);
    expect(
      recorded.filter((item) => !current.has(item)),
      'these released items have disappeared; restore them',
    ).toEqual([]);
  },
);
