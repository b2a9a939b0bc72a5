import { expect, it } from 'vitest';
import type { KubeClient } from '../../../kube/client.js';
import { KubeError } from '../../../kube/error.js';
import { deleteAllAndWait } from './uninstall.js';

const crd = { apiVersion: 'apiextensions.k8s.io/v1', kind: 'CustomResourceDefinition', name: 'stalled' };

it.each([
  ['changes the CRD', undefined],
  ['keeps waiting if it may not change the CRD', new KubeError('no', { code: 403, reason: 'Forbidden' })],
])('%s, when the API server has postponed its cleanup', async (_, refusal) => {
  let patches = 0;
  const kube = {
    delete: () => Promise.resolve(true),
    get: () => Promise.resolve(patches < 2 ? crd : undefined),
    patch: () => {
      patches += 1;
      return refusal === undefined ? Promise.resolve(crd) : Promise.reject(refusal);
    },
  } as unknown as KubeClient;
  expect(await deleteAllAndWait(kube, [crd], { timeoutMs: 60_000, everyMs: 0 })).toEqual([]);
});
