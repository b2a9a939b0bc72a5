import { expect, it } from 'vitest';
import { findRecovery } from '../objectives/recovery.js';
import type { DRPlanExecutionStatus } from '../types.js';
import { isIncompleteDrill } from './incomplete.js';

const ended = {
  phase: 'Succeeded',
  startTime: '2026-01-01T00:00:00Z',
  completionTime: '2026-01-01T00:00:02Z',
};
const untested = (type: string) => ({ ...ended, type, reason: 'NothingTested' });

it.each([
  [[untested('Failover'), { ...ended, type: 'Terraform' }], true, false],
  [[untested('Relocate'), { ...ended, type: 'Terraform' }], false, false],
  [[untested('Failover'), { ...ended, type: 'Failover' }], false, true],
])(
  'a drill of %j is incomplete: %s, and measured: %s [O4.12]',
  (actionStatuses, isIncomplete, isMeasured) => {
    const status = {
      stageStatuses: [{ ...ended, workflowExecutions: [{ ...ended, actionStatuses }] }],
    } as DRPlanExecutionStatus;
    expect([isIncompleteDrill(status), findRecovery(status).kind !== 'nothingRan']).toEqual([
      isIncomplete,
      isMeasured,
    ]);
  },
);
