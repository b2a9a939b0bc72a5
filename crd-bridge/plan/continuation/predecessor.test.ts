import { expect, it } from 'vitest';
import { ANNOTATIONS } from '../../../api/core/group.js';
import { checkUnseenOuterRollback } from './predecessor.js';

const PARENT = { kind: 'DRPlanExecution', name: 'outer-1', uid: 'u' };

function check({ reason = 'JournalGap', onFailure = 'Rollback', force = false, ownerReferences = [] }) {
  const nesting = JSON.stringify({ parent: PARENT, at: '0/0/0', plans: ['outer'] });
  const predecessor = {
    metadata: { name: 'inner-1', annotations: { [ANNOTATIONS.nestedIn]: nesting } },
    status: { reason },
  };
  const execution = { metadata: { ownerReferences }, spec: { force } };
  return checkUnseenOuterRollback({ execution, predecessor }, { get: () => ({ spec: { onFailure } }) });
}

it('asks a user who continues a nested run that a lost outer run may have rolled back [S9.1]', () => {
  expect(check({})?.message).toMatch(/nested in plan "outer".*--force/);
  const others = [
    { reason: 'SiteLost' },
    { onFailure: 'Stop' },
    { force: true },
    { ownerReferences: [PARENT] },
  ];
  expect(others.filter(check)).toEqual([]);
});
