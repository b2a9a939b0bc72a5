import { expect, it } from 'vitest';
import { KubeError } from '../../../../../kube/error.js';
import { admitTasks } from './writes.js';

const forbid = () => Promise.reject(new KubeError('forbidden', { code: 403, reason: 'Forbidden' }));
const metadata = { namespace: 'shop', name: 'db' };

it.each([
  ['postgresql.cnpg.io/v1', 'Cluster', { runMode: 'Planned' }, ['DeletesObject:Cluster/shop/db']],
  [
    'postgresql.cnpg.io/v1',
    'Cluster',
    { runMode: 'Emergency', revision: 5 },
    ['DeletesObject:Cluster/shop/db'],
  ],
  ['postgresql.cnpg.io/v1', 'Cluster', { runMode: 'Emergency' }, undefined],
  ['postgresql.cnpg.io/v1', 'Cluster', { accept: ['DeletesObject:Cluster/shop/db'] }, undefined],
  ['apps.clusternet.io/v1alpha1', 'Subscription', {}, undefined],
  ['velero.io/v1', 'Restore', {}, undefined],
  ['apps/v1', 'StatefulSet', {}, undefined],
  ['apps/v1', 'Deployment', {}, undefined],
])(
  'checks the Delete of %s %s in the run %j, which may not list claims [S16.6]',
  async (apiVersion, kind, run, unaccepted) => {
    const object = { apiVersion, kind, metadata };
    const kube = { get: () => Promise.resolve(object), list: forbid };
    const attempt = { kube, action: {}, task: { run, direction: 'forward' } };
    const tasks = [{ operation: 'Delete', object }];
    expect(await admitTasks(tasks, attempt)).toMatchObject(
      unaccepted === undefined ? { tasks } : { effect: 'None', outputs: { unaccepted } },
    );
  },
);
