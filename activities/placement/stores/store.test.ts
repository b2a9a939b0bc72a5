import { randomBytes } from 'node:crypto';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { gzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { VolumeReplicationGroup } from '../../../api/placement/types.js';
import { MAX_STORED_BYTES, MAX_UNPACKED_BYTES, openS3, type S3Store, type StoredVrg } from './s3.js';
import { parseRamenSettings } from '../settings.js';
import { selectNewestPrimary } from './store.js';

const vrg = (lastUpdateTime: string, replicationState = 'primary'): VolumeReplicationGroup => ({
  metadata: { name: 'shop' },
  spec: { pvcSelector: {}, replicationState, s3Profiles: [] },
  status: { lastUpdateTime },
});
const found = (one: VolumeReplicationGroup): StoredVrg => ({ kind: 'found', vrg: one });
const NONE: StoredVrg = { kind: 'none' };
const UNKNOWN: StoredVrg = { kind: 'unknown', message: 'request timed out' };

describe('finding the newest primary across S3 stores', () => {
  it('returns the most recently updated primary, even if another store is unavailable [P3.7] [#533] [#1151]', () => {
    const [older, newer] = [vrg('2026-01-01T00:00:00Z'), vrg('2026-01-02T00:00:00Z')];
    const answers = [found(older), UNKNOWN, found(newer)].map((answer, n) => ({ name: `s${n}`, answer }));
    expect(selectNewestPrimary(answers)).toEqual({ kind: 'found', vrg: newer, profile: 's2' });
  });

  it('returns none only if every store reports none [P3.7]', () => {
    expect(selectNewestPrimary([NONE, NONE].map((answer) => ({ name: 's', answer })))).toEqual({
      kind: 'none',
    });
    expect(selectNewestPrimary([NONE, UNKNOWN].map((answer) => ({ name: 's', answer })))).toEqual({
      kind: 'unknown',
      message: 's: request timed out',
      isNoneElsewhere: true,
    });
    expect(selectNewestPrimary([{ name: 's', answer: UNKNOWN }])).not.toHaveProperty('isNoneElsewhere');
  });

  it('ignores secondaries and test copies [P3.7]', () => {
    const secondary = vrg('2026-01-02T00:00:00Z', 'secondary');
    const test = vrg('2026-01-03T00:00:00Z');
    test.spec.dryRun = true;
    expect(selectNewestPrimary([secondary, test].map((one) => ({ name: 's', answer: found(one) })))).toEqual({
      kind: 'none',
    });
  });
});

describe('reading a VRG from an S3 store', () => {
  let server: Server;
  let store: S3Store;
  const objects = new Map<string, Buffer>();
  beforeAll(async () => {
    server = createServer((request, response) => {
      const body = objects.get(new URL(request.url ?? '', 'http://s').pathname);
      if (body === undefined) {
        response.writeHead(404, { 'content-type': 'application/xml' });
        response.end('<Error><Code>NoSuchKey</Code><Message>no such key</Message></Error>');
      } else response.writeHead(200).end(body);
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const profile = {
      s3ProfileName: 'p',
      s3Bucket: 'bucket',
      s3Region: '',
      s3SecretRef: { name: 'n' },
      s3CompatibleEndpoint: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    };
    store = await openS3(profile, { accessKeyId: 'a', secretAccessKey: 'b' });
  });
  afterAll(() => {
    store.close();
    server.close();
  });
  const read = (body: Buffer): Promise<StoredVrg> => {
    objects.set('/bucket/k', body);
    return store.read('k', AbortSignal.timeout(5000));
  };
  const json = Buffer.from(JSON.stringify(vrg('2026-01-01T00:00:00Z')));

  it('decompresses the object, and returns none for a missing key [P3.7]', async () => {
    expect(await read(gzipSync(json))).toEqual(found(vrg('2026-01-01T00:00:00Z')));
    expect(await store.read('other', AbortSignal.timeout(5000))).toEqual(NONE);
  });

  it.each<[string, Buffer, RegExp]>([
    ['not gzip', json, /not valid gzip/],
    ['truncated gzip', gzipSync(json).subarray(0, 40), /not valid gzip/],
    ['not JSON', gzipSync(Buffer.from('{')), /not valid JSON/],
    ['not a VRG', gzipSync(Buffer.from('{}')), /not a VolumeReplicationGroup/],
    ['too big', gzipSync(randomBytes(MAX_STORED_BYTES)), /1048576/],
    ['a decompression bomb', gzipSync(Buffer.alloc(MAX_UNPACKED_BYTES + 1)), /unpacks to more than/],
  ])('returns unknown, not none, if the object is %s [P3.7]', async (_, body, message) => {
    const answer = await read(body);
    expect(answer).toMatchObject({ kind: 'unknown', message: expect.stringMatching(message) as string });
  });

  it('returns unknown if the store is unreachable [P3.7]', async () => {
    const profile = {
      s3ProfileName: 'p',
      s3Bucket: 'bucket',
      s3Region: '',
      s3SecretRef: { name: 'n' },
      s3CompatibleEndpoint: 'http://127.0.0.1:1',
    };
    const gone = await openS3(profile, { accessKeyId: 'a', secretAccessKey: 'b' });
    expect(await gone.read('k', AbortSignal.timeout(5000))).toMatchObject({ kind: 'unknown' });
    expect(await gone.list(AbortSignal.timeout(5000))).toMatchObject({ ok: false });
    gone.close();
  });
});

describe('parsing the Ramen config', () => {
  const text = `
ramenOpsNamespace: ramen-ops
multiNamespace: {FeatureEnabled: true}
s3StoreProfiles:
- {s3ProfileName: s3-e, s3Bucket: east, s3CompatibleEndpoint: "http://s", s3Region: r, s3SecretRef: {name: keys, namespace: ns}}
`;
  it("accepts Ramen's format [P1.7]", () => {
    expect(parseRamenSettings(text)).toMatchObject({
      kind: 'read',
      settings: { opsNamespace: 'ramen-ops', multiNamespace: true, profiles: [{ s3ProfileName: 's3-e' }] },
    });
  });

  it.each([
    ['s3StoreProfiles: x', 's3StoreProfiles is not a list'],
    ['s3StoreProfiles: [{}]', 's3StoreProfiles[0].s3ProfileName must be a non-empty string'],
    ['s3StoreProfiles: [3]', 's3StoreProfiles[0] is not a mapping'],
    ['[', 'must end with a ]'],
    ['3', 'is not a mapping'],
  ])('rejects %j and locates the error [P1.7]', (bad, message) => {
    const read = parseRamenSettings(bad);
    expect(read.kind === 'bad' && read.message).toContain(message);
  });
});
