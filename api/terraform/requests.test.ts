import { describe, expect, it } from 'vitest';
import { parseIacRequest } from './requests.js';

const DIGEST = 'a1b2c3d4e5f6';

describe('parses a request from its annotation [T1.8]', () => {
  it.each([
    ['approve', DIGEST, { verb: 'approve', digest: DIGEST, acknowledged: [] }],
    [
      'approve',
      `${DIGEST} ack=InDoubt,WorkspaceChanged looked at it`,
      {
        verb: 'approve',
        digest: DIGEST,
        acknowledged: ['InDoubt', 'WorkspaceChanged'],
        comment: 'looked at it',
      },
    ],
    ['approve', `${DIGEST} fine`, { verb: 'approve', digest: DIGEST, acknowledged: [], comment: 'fine' }],
    ['reject', `${DIGEST} too much`, { verb: 'reject', digest: DIGEST, comment: 'too much' }],
    ['override', 'cost it is agreed', { verb: 'override', task: 'cost', comment: 'it is agreed' }],
    ['trigger', 'app=off', { verb: 'trigger', name: 'app', isOn: false }],
    ['cancel', 'true', { verb: 'cancel', interrupt: false }],
    ['cancel', 'interrupt', { verb: 'cancel', interrupt: true }],
    ['kill', 'hangs', { verb: 'kill', reason: 'hangs' }],
    ['release', 'host is gone', { verb: 'release', reason: 'host is gone' }],
    ['resolve', 'imported by hand', { verb: 'resolve', reason: 'imported by hand' }],
  ])('%s: %s', (verb, text, request) => {
    expect(parseIacRequest(verb, text)).toEqual({ kind: 'request', request });
  });

  it.each([
    ['approve', ''],
    ['approve', 'yes'],
    ['approve', 'a1b2c3'],
    ['approve', `${DIGEST} ack=`],
    ['approve', `${DIGEST} ack=Everything`],
    ['reject', 'no'],
    ['override', 'cost'],
    ['trigger', 'app'],
    ['trigger', 'app=maybe'],
    ['cancel', 'yes'],
    ['kill', ' '],
  ])('rejects an invalid request and shows the expected form: %s: %j', (verb, text) => {
    const read = parseIacRequest(verb, text);
    expect(read).toMatchObject({ kind: 'bad', message: expect.stringContaining('; expected ') as string });
  });

  it('rejects an unknown verb', () => {
    expect(parseIacRequest('admission', 'x')).toMatchObject({ kind: 'bad' });
  });
});
