import { expect, it } from 'vitest';
import { packageVersion } from '../package-version.js';
import { listCountedRecords } from './counted-records.js';
import { addressMark, createBeatWriter, isClusterBehind } from './heartbeat.js';
import { createMemoryStore } from './testing/memory-store.js';

const REVISION = Number(/^0\.(\d+)\./.exec(packageVersion())?.[1]);
const CLAIM = '000001-a';
const SLOT = `heartbeats/${CLAIM}/0`;
const BEAT = {
  time: '2027-01-01T00:00:00Z',
  mode: 'Required',
  lagSeconds: 0,
  beats: 1,
  heartbeats: 1,
} as const;

it('refuses to take over the records of a newer release, but of no other [S8.21]', async () => {
  const store = createMemoryStore(new Map([[addressMark(CLAIM, 1).name, BEAT]]));
  await createBeatWriter(store, CLAIM)(BEAT);
  expect((await listCountedRecords(store, CLAIM)).heartbeat).toEqual({ ...BEAT, revision: REVISION });

  store.records.set(SLOT, BEAT);
  expect((await listCountedRecords(store, CLAIM)).heartbeat).toEqual(BEAT);

  store.records.set(SLOT, { ...BEAT, revision: REVISION + 1 });
  await expect(listCountedRecords(store, CLAIM)).rejects.toThrow(
    'was written by a newer release; upgrade Drover at this site, and the CLI',
  );
  // During a rolling upgrade, the active site's remaining workers still ask this before they act.
  expect(await isClusterBehind(store, CLAIM, () => Promise.resolve(BEAT))).toBe(false);
});
