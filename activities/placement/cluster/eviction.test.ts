import { expect, it } from 'vitest';
import { extendEvictionPeriod } from './eviction.js';

const period = (value: string) => ({ spec: { appliedManifestWorkEvictionGracePeriod: value } });

it.each([
  ['latest', undefined, '24h'],
  ['latest', { spec: {} }, '24h'],
  ['latest', period('INFINITE'), 'INFINITE'],
  ['skip', undefined, undefined],
])(
  'after a Restore of the clusters %s, the KlusterletConfig %j has the period %s [P21.8]',
  async (backup, found, expected) => {
    let stored = found as ReturnType<typeof period> | undefined;
    await extendEvictionPeriod({
      list: () => Promise.resolve([{ spec: { veleroManagedClustersBackupName: backup } }]),
      get: () => Promise.resolve(stored),
      kube: {
        create: (object: typeof stored) => (stored = object),
        patch: (_: unknown, patch: typeof stored) => (stored = patch),
      },
    } as never);
    expect(stored?.spec.appliedManifestWorkEvictionGracePeriod).toBe(expected);
  },
);
