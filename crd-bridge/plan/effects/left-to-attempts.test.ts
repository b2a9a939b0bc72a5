import { expect, it } from 'vitest';
import { listActionStatuses } from '../../../api/plan/status-actions.js';
import { compileWork } from '../start/work.js';
import { createHistory, writeDeployment, type SampleStep } from '../testing/histories.js';
import { findRollbacksOfAttempts } from './left-to-attempts.js';

const request = (path: string) => ({
  type: 'HTTP',
  http: { method: 'POST', url: `https://db.example.com/${path}` },
});
const fence = (undo = 'unfence', status = {}): SampleStep => ({
  ...request('fence'),
  rollback: request(undo),
  status,
});
const start = writeDeployment('web', { spec: { replicas: 2 } });
const failed: SampleStep = {
  type: 'Wait',
  wait: { duration: '1s' },
  status: { phase: 'Failed', effect: 'None' },
};
const ownLease = fence('leases/{{ .outputs.a0.httpResponse.body }}');

it.each([
  ['has sent it and has started a workload', [fence(), start], fence(), 'LeftToAttempt'],
  ['has written no object', [fence()], fence(), 'Pending'],
  ['did not send it', [fence('unfence', { phase: 'Skipped' }), start], fence(), 'Pending'],
  ['had another rollback', [fence('other'), start], fence(), 'Pending'],
  ['has outputs of its own for it', [ownLease, start], ownLease, 'Pending'],
])('the rollback of a request, if an earlier attempt %s [S5.65]', async (_, attempt, own, expected) => {
  const history = createHistory();
  history.add('first', [...attempt, failed], { plan: 'p' });
  const { run, snapshot } = history.add('second', [own, start], { plan: 'p' });
  const leftTo = await findRollbacksOfAttempts(history.deps, run, snapshot, false);
  const [step] = listActionStatuses(compileWork(snapshot, run, {}, { leftTo }).statuses);
  expect(step?.reason ?? step?.phase).toBe(expected);
});
