import { expect, it } from 'vitest';
import { readHubLinks } from './hub-link.js';
import { HUB_ANNOTATIONS } from './names.js';

const hubWith = (protocol: string) => ({
  apiVersion: 'cluster.open-cluster-management.io/v1',
  kind: 'ManagedCluster',
  metadata: {
    name: 'hub',
    annotations: { [HUB_ANNOTATIONS.transport]: 'http', [HUB_ANNOTATIONS.protocol]: protocol },
  },
});

it.each(['directional', 'seed'])('signs the protocol %s under the name that released agents know', (name) => {
  expect(readHubLinks([hubWith(name), hubWith('current')]).events).toEqual({
    transport: 'http',
    source: 'seed',
    target: 'current',
  });
});
