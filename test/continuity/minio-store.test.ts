/** The journal's store on a versioned MinIO, and behind a gate that answers as other stores do. */
import { ListObjectVersionsCommand } from '@aws-sdk/client-s3';
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest';
import {
  addressMark,
  createBeatWriter,
  findJournalHeartbeat,
  isClusterBehind,
} from '../../runtime/journal/heartbeat.js';
import { openJournal } from '../../runtime/journal/journal.js';
import type { JournalStore } from '../../runtime/journal/store.js';
import { openS3Bucket } from '../../runtime/s3/bucket.js';
import { parseBucketUrl } from '../../runtime/s3/settings.js';
import { MINIO_BUCKET, startMinioBucket, type MinioBucket } from '../../scripts/minio.js';
import { startBucketGate } from './support/bucket-gate.js';
import { createFolder, destroySites } from './support/sites.js';

const ending = new AbortController();
let bucket: MinioBucket;
let gate: Awaited<ReturnType<typeof startBucketGate>>;

async function open({ env }: Pick<MinioBucket, 'env'>): Promise<JournalStore> {
  const settings = {
    'journal-url': parseBucketUrl(env.DROVER_JOURNAL_URL),
    'journal-keys': env.DROVER_JOURNAL_KEYS,
    'journal-credentials': env.DROVER_JOURNAL_CREDENTIALS,
  };
  return (await openJournal(settings, { signal: ending.signal })).store;
}

beforeAll(async () => {
  bucket = await startMinioBucket(await createFolder());
  gate = await startBucketGate(bucket);
}, 600_000);
beforeEach(() => gate.restore());
afterAll(() => (ending.abort(), gate.close(), destroySites()));

const HEARTBEAT = { time: '2027-01-01T00:00:00Z', mode: 'Required', lagSeconds: 0 } as const;

it('goes on after MinIO has closed the connection of a repeated write [S10.1]', async () => {
  const store = await open(bucket);
  for (let round = 0; round < 30; round += 1) {
    await store.write('twice/record', {});
    expect(await store.list('twice/')).toEqual(['twice/record']);
  }
});

it('needs no retry in a burst of repeated writes [S10.1]', async () => {
  const address = {
    endpoint: parseBucketUrl(bucket.env.DROVER_JOURNAL_URL).endpoint,
    name: MINIO_BUCKET,
    keepAlive: true,
  };
  const client = await openS3Bucket(address, await bucket.s3.config.credentials());
  onTestFinished(() => client.close());
  const put = () =>
    client.put('burst', { body: Buffer.from('x'), contentType: 'text/plain' }, AbortSignal.timeout(30_000));
  expect(await put()).toBe('created');
  await Promise.all(
    Array.from({ length: 8 }, async () => {
      for (let round = 0; round < 25; round += 1) expect(await put()).toBe('exists');
    }),
  );
});

it('repeats a 503, accepts a 404 for a deletion, and names a refusal at once [S10.1]', async () => {
  const store = await open(gate);
  await store.write('routine', { a: 1 });
  let requests = 0;
  gate.decide = () => (++requests <= 2 ? [503, 'SlowDown'] : 'pass');
  expect(await store.read('routine')).toEqual({ a: 1 });
  gate.decide = () => [404, 'NoSuchKey'];
  await store.remove('absent');
  requests = 0;
  gate.decide = () => (++requests, [403, 'AccessDenied']);
  await expect(store.write('refused', {})).rejects.toThrow('AccessDenied');
  expect(requests).toBe(1);
});

it('asks only once whether a store accepts a conditional write [S10.1]', async () => {
  const store = await open(gate);
  let conditional = 0;
  gate.decide = ({ headers }) =>
    headers['if-none-match'] && ++conditional ? [501, 'NotImplemented'] : 'pass';
  for (const name of ['oss/1', 'oss/2']) await store.write(name, {});
  expect([conditional, await store.list('oss/')]).toEqual([1, ['oss/1', 'oss/2']]);
});

it('finds the heartbeat of two bridges without a list, and deletes one key in a thousand [S10.9]', async () => {
  const [store, claim] = [await open(gate), '000001-new'];
  gate.decide = ({ prefix }) => (prefix === undefined ? 'pass' : [403, 'NoListsHere']);
  await store.write(addressMark(claim, 1).name, HEARTBEAT);
  const bridges = [createBeatWriter(store, claim), createBeatWriter(store, claim)];
  for (const beats of [1998, 1999, 2000, 2001])
    await bridges[beats % 2]({ ...HEARTBEAT, lagSeconds: beats, beats, heartbeats: 1 });
  expect((await findJournalHeartbeat(store, claim)).heartbeat.lagSeconds).toBe(2001);
  const isBehind = (beats: number) =>
    isClusterBehind(store, claim, () => Promise.resolve({ beats, heartbeats: 1 }));
  expect([await isBehind(2001), await isBehind(2000), await isBehind(5)]).toEqual([false, true, true]);
  const { DeleteMarkers = [] } = await bucket.s3.send(
    new ListObjectVersionsCommand({ Bucket: MINIO_BUCKET, Prefix: 'heartbeats/' }),
  );
  expect(DeleteMarkers.map(({ Key }) => Key).filter((key) => !key.endsWith('/0'))).toEqual([]);
});

it('compares a cluster with the heartbeats of release 0.3.0, and lists them only if it may be behind [S10.9]', async () => {
  const [store, claim] = [await open(gate), '000001-old'];
  await store.write(addressMark(claim, 50_000).name, HEARTBEAT);
  let lists = 0;
  gate.decide = ({ prefix }) => ((lists += Number(prefix !== undefined)), 'pass');
  const isBehind = (heartbeats: number) =>
    isClusterBehind(store, claim, () => Promise.resolve({ heartbeats }));
  expect([await isBehind(50_000), await isBehind(50_001), lists]).toEqual([false, false, 0]);
  expect([await isBehind(49_999), await isBehind(0)]).toEqual([true, true]);
});

it('finds the mode of a bridge that died between a new mark and its beat [S10.9]', async () => {
  const [store, claim] = [await open(bucket), '000001-back'];
  await createBeatWriter(store, claim)({ ...HEARTBEAT, beats: 7, heartbeats: 1 });
  await store.write(addressMark(claim, 9).name, { ...HEARTBEAT, mode: 'BestEffort' });
  expect((await findJournalHeartbeat(store, claim)).heartbeat.mode).toBe('BestEffort');
});
