import { expect, it } from 'vitest';
import type { RecordedPlan } from './recorded-plan.js';
import type { VolumeReplicationGroup } from './types.js';
import { describeSpentSnapshots } from './volsync.js';

const [BEFORE, START, AFTER] = ['2026-01-01T10:00:00Z', '2026-01-01T10:05:00.500Z', '2026-01-01T10:10:00Z'];

it.each([
  ['test', true, AFTER, 'during a test failover'],
  ['revert', true, BEFORE, 'has not synced to west since the test failover'],
  ['revert', true, AFTER, undefined],
  ['revert', false, BEFORE, undefined],
  ['relocate', true, BEFORE, undefined],
])(
  'after a %s, with VolSync %j and a sync at %s, the missing protection is %j [P19.12]',
  (sequence, protectedByVolSync, lastSyncTime, expected) => {
    const primary = {
      status: { protectedPVCs: [{ protectedByVolSync, lastSyncTime }] },
    } as VolumeReplicationGroup;
    const plan = { sequence, target: 'west', startedAt: START } as RecordedPlan;
    expect(describeSpentSnapshots(primary, plan)).toEqual(expected && expect.stringContaining(expected));
  },
);
