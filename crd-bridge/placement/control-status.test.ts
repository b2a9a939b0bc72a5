import { expect, it } from 'vitest';
import { findRamenCondition } from '../../api/placement/control.js';
import type { DRPlacementControl } from '../../api/placement/types.js';
import { applyObservedStatus } from './control-status.js';

const NOW = '2026-01-01T00:00:00Z';

it('says once that an object is being deleted while its plan still runs [P10.7]', () => {
  const message = 'The failover is waiting until east responds';
  const control = {
    metadata: { name: 'app', deletionTimestamp: NOW },
    status: { conditions: [{ type: 'Progressing', status: 'True', reason: 'F8', message }] },
  } as DRPlacementControl;
  const apply = (before: DRPlacementControl): DRPlacementControl => ({
    ...before,
    status: applyObservedStatus(before, {} as never, NOW),
  });
  expect(findRamenCondition(apply(apply(control)), 'Progressing')?.message).toBe(
    `The DRPlacementControl is being deleted. ${message}`,
  );
});
