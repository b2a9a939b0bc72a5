import { expect, it } from 'vitest';
import { findMigrationCondition } from '../../api/migration/run-record.js';
import { buildEpochStartStatus, mergeMigrationStatus } from './status.js';

const RECORD = { uid: 'u', epoch: 1, operation: 'Migrate', from: 'a', to: 'b' } as const;
const registering = (reason: 'Waiting' | 'Timeout', message: string) =>
  ({ phase: 'Registering', stages: { Registering: { reason, message } } }) as const;
const live = mergeMigrationStatus(
  buildEpochStartStatus(undefined, RECORD, 't0'),
  registering('Waiting', '0 of 2'),
  't1',
);

it('a new count changes only lastUpdateTime, and the same count changes nothing [M1.4]', () => {
  expect(mergeMigrationStatus(live, registering('Waiting', '0 of 2'), 't2')).toEqual(live);
  expect(
    findMigrationCondition(
      { status: mergeMigrationStatus(live, registering('Waiting', '1 of 2'), 't2') },
      'ClusterRegistered',
    ),
  ).toMatchObject({ lastTransitionTime: 't1', lastUpdateTime: 't2' });
});

it('a late update reverts nothing, and only a new epoch reopens an ended migration [M1.5] [M6.4]', () => {
  const timedOut = mergeMigrationStatus(live, registering('Timeout', 'late'), 't2');
  expect(mergeMigrationStatus(timedOut, registering('Waiting', '1 of 2'), 't3')).toEqual(timedOut);
  expect(mergeMigrationStatus(timedOut, { phase: 'Deploying', stages: {} }, 't3')).toBeUndefined();
  const failed = mergeMigrationStatus(timedOut, { phase: 'Failed', stages: {} }, 't3');
  expect(mergeMigrationStatus(failed, { phase: 'Completed', stages: {} }, 't4')).toBeUndefined();
  const status = buildEpochStartStatus(failed, { ...RECORD, epoch: 2, operation: 'Rollback' }, 't4');
  expect([
    status.phase,
    findMigrationCondition({ status }, 'Finished')?.status,
    findMigrationCondition({ status }, 'Succeeded')?.reason,
  ]).toEqual(['Rollbacking', 'False', 'Timeout']);
});
