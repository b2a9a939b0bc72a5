import { describe, expect, it } from 'vitest';
import type { Sealer } from '../../../api/core/seal.js';
import { readRequests, requestDeliveries, requestIds, stampRequests } from './requests.js';
import type { ReviewedObject, ReviewRequest } from './review.js';

const rules = { group: 'toy.dev', verbs: ['stop', 'go'] };
const UID = '11111111-2222-3333-4444-555555555555';
const sealer: Pick<Sealer, 'seal' | 'verify'> = {
  seal: (purpose, value) => `${purpose}:${JSON.stringify(value)}`,
  verify: (purpose, value, seal) =>
    Promise.resolve({ kind: seal === `${purpose}:${JSON.stringify(value)}` ? 'sealed' : 'wrong' } as const),
};
const object = (annotations?: Record<string, string>, uid = UID): ReviewedObject => ({
  metadata: { name: 'x', namespace: 'ns', uid, ...(annotations !== undefined && { annotations }) },
});
const stamp = (
  annotations: Record<string, string>,
  before: Record<string, string> | undefined,
  more: Partial<ReviewRequest> = {},
) => {
  const request: ReviewRequest = {
    uid: 'r',
    kind: 'Toy',
    operation: 'UPDATE',
    user: 'alice',
    groups: ['ops'],
    namespace: 'ns',
    object: object(annotations),
    ...(before !== undefined && { oldObject: object(before) }),
    ...more,
  };
  return stampRequests(request, object(annotations), {
    rules,
    sealer,
    check: ({ text }) =>
      Promise.resolve(text === 'bad' ? { reason: 'Bad', message: 'allowed is good' } : undefined),
    now: () => new Date('2026-11-01T00:00:00Z'),
  });
};
const stampsOf = async (...given: Parameters<typeof stamp>) => {
  const found = await stamp(...given);
  if (found.kind !== 'stamps') throw new Error('refused');
  return found.stamps;
};
const read = (annotations: Record<string, string>, allowUnverified = false, uid = UID) =>
  readRequests({ uid, annotations }, { rules, sealer, allowUnverified });

describe('requests [T1.8]', () => {
  it('are removed from the annotations and recorded with the requester and the time', async () => {
    const stamps = await stampsOf({ 'toy.dev/stop': 'now' }, {});
    expect(Object.keys(stamps).sort()).toEqual(['toy.dev/requests', 'toy.dev/stop']);
    expect(stamps['toy.dev/stop']).toBeUndefined();
    const { requests } = await read({ 'toy.dev/requests': stamps['toy.dev/requests'] ?? '' });
    expect(requests).toEqual([
      {
        id: expect.stringMatching(/^[0-9a-f-]{36}$/) as string,
        verb: 'stop',
        text: 'now',
        user: 'alice',
        groups: ['ops'],
        at: '2026-11-01T00:00:00.000Z',
      },
    ]);
  });

  it('are limited to the newest fifty', async () => {
    let records: Record<string, string> = {};
    for (let n = 1; n <= 53; n += 1) {
      const stamps = await stampsOf({ ...records, 'toy.dev/stop': String(n) }, records);
      records = { 'toy.dev/requests': stamps['toy.dev/requests'] ?? '' };
    }
    const { requests } = await read(records);
    expect([requests.length, requests[0]?.text, requests.at(-1)?.text]).toEqual([50, '4', '53']);
  });

  it('restore records that a user has overwritten, and ignore altered or copied records', async () => {
    const { 'toy.dev/requests': records = '' } = await stampsOf({ 'toy.dev/go': 'on' }, {});
    expect(await stampsOf({ 'toy.dev/requests': '[]' }, { 'toy.dev/requests': records })).toEqual({
      'toy.dev/requests': records,
    });
    expect((await read({ 'toy.dev/requests': records.replace('alice', 'carol') })).requests).toEqual([]);
    expect((await read({ 'toy.dev/requests': records }, false, 'another')).requests).toEqual([]);
    expect((await read({ 'toy.dev/requests': '[{"id":1}, null]' })).requests).toEqual([]);
  });

  it('are rejected if invalid or not permitted, with a message that states what is allowed', async () => {
    expect(await stamp({ 'toy.dev/stop': 'bad' }, {})).toMatchObject({
      kind: 'refused',
      response: { message: 'allowed is good' },
    });
    expect(await stamp({ 'toy.dev/stop': 'x'.repeat(2001) }, {})).toMatchObject({
      response: { message: expect.stringContaining('the maximum is 2000') as string },
    });
    expect(await stamp({ 'toy.dev/stop': 'now' }, undefined, { operation: 'CREATE' })).toMatchObject({
      response: { message: expect.stringContaining('create the object first') as string },
    });
  });

  it('are not attributed to a user who leaves an existing annotation unchanged', async () => {
    const existing = { 'toy.dev/stop': 'now' };
    expect(await stampsOf(existing, existing)).toEqual({ 'toy.dev/requests': undefined });
  });

  it('that bypass admission count only if the installation allows it, as one request per annotation', async () => {
    const annotations = { 'toy.dev/stop': 'now' };
    expect(await read(annotations)).toEqual({ requests: [], unverified: [{ verb: 'stop', text: 'now' }] });
    const { requests } = await read(annotations, true);
    expect(requests).toMatchObject([{ verb: 'stop', user: '(not verified)' }]);
    const ids = requestIds({ uid: UID, annotations }, { rules, allowUnverified: true });
    expect(ids.map(({ id }) => id)).toEqual(requests.map(({ id }) => id));
    expect(requestIds({ uid: UID, annotations }, { rules, allowUnverified: false })).toEqual([]);
  });

  it('are each sent as one Update with their id, until the workflow accepts it', async () => {
    const sent: unknown[] = [];
    const [delivery] = requestDeliveries(
      {
        update: (workflowId, update) => {
          sent.push([workflowId, update]);
          return Promise.resolve(sent.length === 1 ? { kind: 'notRunning' } : { kind: 'accepted' });
        },
      },
      'request',
      [{ id: 'r1', verb: 'stop', user: 'alice' }],
    );
    expect([await delivery?.send('w'), await delivery?.send('w')]).toEqual(['notRunning', 'accepted']);
    expect(sent[0]).toEqual(['w', { id: 'r1', name: 'request', argument: { id: 'r1' } }]);
  });
});
