import { expect, it } from 'vitest';
import { describeUnreachable } from '../../../api/plan/outage.js';
import type { KubeClient } from '../../../kube/client.js';
import { KubeError } from '../../../kube/error.js';
import { withLimits } from './limited-client.js';

it.each([
  [401, 'is alive'],
  [503, 'has not answered'],
])('reports that a cluster which returns %i %s', async (code, text) => {
  const error = new KubeError('no', { code, reason: 'Test' });
  let cause = '';
  const kube = withLimits({ get: () => Promise.reject(error) } as unknown as KubeClient, {
    begin: () => (end) => (cause = end.kind === 'failed' ? end.cause : ''),
    countsOverload: true,
    cutOff: new AbortController().signal,
    onCutOff: () => undefined,
    onWrite: () => undefined,
  });
  await expect(kube.get({ apiVersion: 'v1', kind: 'Namespace', name: 'shop' })).rejects.toBe(error);
  expect(describeUnreachable({ kind: 'Cluster', name: 'east', since: 'noon', cause })).toContain(text);
});
