import { expect, it } from 'vitest';
import type { KubeClient } from '../../kube/client.js';
import { KubeError } from '../../kube/error.js';
import { followOrPollObject } from './follow-or-poll.js';

it('follows an object until it is replaced, for a user who may only get it', async () => {
  const objects = [{ metadata: { uid: 'first' } }, { metadata: { uid: 'second' } }];
  const kube = {
    list: () => Promise.reject(new KubeError('cannot list', { code: 403, reason: 'Forbidden' })),
    get: () => Promise.resolve(objects.shift()),
  } as unknown as KubeClient;
  const key = {
    type: { apiVersion: 'example.com/v1', kind: 'Cache' },
    namespace: 'ns',
    name: 'a',
    uid: 'first',
  };
  const kinds: string[] = [];
  for await (const { kind } of followOrPollObject(kube, key, new AbortController().signal)) kinds.push(kind);
  expect(kinds).toEqual(['state', 'deleted']);
});
