import { expect, it, vi } from 'vitest';
import type { KubeClient } from '../../kube/client.js';
import { KubeError } from '../../kube/error.js';
import { removeStorageFinalizer } from './claims.js';
import { SIM_KINDS, type SimClaim } from './kinds.js';

const claim = (uid: string, resourceVersion: string, finalizers: string[]) =>
  ({ metadata: { name: 'data', namespace: 'shop', uid, resourceVersion, finalizers } }) as SimClaim;

it.each([
  ['a changed claim', claim('a', '2', ['mine']), [{ metadata: { resourceVersion: '2', finalizers: [] } }]],
  ['a replaced claim', claim('b', '2', ['mine']), []],
  ['a deleted claim', undefined, []],
])('removes a finalizer after a conflict only from the same object: %s', async (_, current, retries) => {
  const patch = vi.fn<(key: object, body: object) => Promise<void>>();
  patch.mockRejectedValueOnce(new KubeError('conflict', { code: 409, reason: 'Conflict' }));
  const kube = { patch, get: () => Promise.resolve(current) } as unknown as KubeClient;
  await removeStorageFinalizer(kube, claim('a', '1', ['other', 'mine']), 'mine', SIM_KINDS.claim);
  expect(patch.mock.calls.slice(1).map(([, body]) => body)).toEqual(retries);
});
