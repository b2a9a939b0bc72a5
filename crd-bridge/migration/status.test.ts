import { expect, it } from 'vitest';
import { conditionOf } from '../../api/migration/run-record.js';
import { begun, merged } from './status.js';

const RECORD = { uid: 'u', epoch: 1, operation: 'Migrate', from: 'a', to: 'b' } as const;
const registering = (reason: 'Waiting' | 'Timeout', message: string) =>
  ({ phase: 'Registering', stages: { Registering: { reason, message } } }) as const;
const live = merged(begun(undefined, RECORD, 't0'), registering('Waiting', '0 of 2'), 't1');

it('a new count changes only lastUpdateTime, and the same count changes nothing [M1.4]', () => {
  expect(merged(live, registering('Waiting', '0 of 2'), 't2')).toEqual(live);
  expect(
    conditionOf({ status: merged(live, registering('Waiting', '1 of 2'), 't2') }, 'ClusterRegistered'),
  ).toMatchObject({ lastTransitionTime: 't1', lastUpdateTime: 't2' });
});

it('a late update reverts nothing, and only a new epoch reopens an ended migration [M1.5] [M6.4]', () => {
  const timedOut = merged(live, registering('Timeout', 'late'), 't2');
  expect(merged(timedOut, registering('Waiting', '1 of 2'), 't3')).toEqual(timedOut);
  expect(merged(timedOut, { phase: 'Deploying', stages: {} }, 't3')).toBeUndefined();
  const failed = merged(timedOut, { phase: 'Failed', stages: {} }, 't3');
  expect(merged(failed, { phase: 'Completed', stages: {} }, 't4')).toBeUndefined();
  const status = begun(failed, { ...RECORD, epoch: 2, operation: 'Rollback' }, 't4');
  expect([
    status.phase,
    conditionOf({ status }, 'Finished')?.status,
    conditionOf({ status }, 'Succeeded')?.reason,
  ]).toEqual(['Rollbacking', 'False', 'Timeout']);
});
