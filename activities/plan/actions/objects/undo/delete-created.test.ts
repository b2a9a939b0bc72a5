import { expect, it } from 'vitest';
import { deleteCreatedObject } from './delete-created.js';

it.each([{ phase: 'Failed' }, { phase: 'Completed', conditions: [{ status: 'False' }] }])(
  'keeps a migration with the status %j, which may have pending clusters',
  async (status) => {
    const key = {
      apiVersion: 'global-hub.open-cluster-management.io/v1alpha1',
      kind: 'ManagedClusterMigration',
      name: 'm',
    };
    const attempt = { kube: { get: () => Promise.resolve({ status }) } };
    expect(await deleteCreatedObject({ key, uid: 'u' }, { attempt })).toMatchObject({ reason: 'LeftInUse' });
  },
);
