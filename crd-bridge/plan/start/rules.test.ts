import { expect, it } from 'vitest';
import { ANNOTATIONS } from '../../../api/core/group.js';
import { checkRequest, checkStillWanted, wasWithdrawn } from './rules.js';

const CREATED = '2026-01-01T00:00:00Z';
const execution = ({ metadata = {}, spec = {}, status = {} } = {}) => ({
  metadata: { name: 'e', namespace: 'n', uid: 'u', creationTimestamp: CREATED, ...metadata },
  spec: { planRef: 'p', operationType: 'Execute', ...spec },
  status,
});

it.each([
  [{}, undefined],
  [{ status: { phase: 'Running' } }, 'AbandonedByPreviousController'],
  [{ metadata: { annotations: { [ANNOTATIONS.stamp]: 'other' } }, spec: { planRef: '' } }, 'RestoredCopy'],
])('answers the request %j with %s', (request, reason) => {
  expect(checkRequest(execution(request))?.reason).toBe(reason);
});

it.each([
  [1, {}, 'other', undefined],
  [16, {}, 'u', 'StartDeadlineExceeded'],
  [16, { preempt: true }, 'other', 'StartDeadlineExceeded'],
  [16, { preempt: true }, 'u', undefined],
  [1, { requestedAt: '2025-01-01T00:00:00Z' }, 'other', 'RequestTooOld'],
])('after %i minutes, with %j and the holder %s, answers %s', (minutes, spec, uid, reason) => {
  const now = new Date(Date.parse(CREATED) + minutes * 60_000);
  const plan = { status: { currentExecution: { name: 'e', uid } } };
  expect(checkStillWanted(execution({ spec }), plan, { now, gitOps: 'RequestedAt' })?.reason).toBe(reason);
});

it.each([
  [{}, false],
  [undefined, true],
  [{ metadata: { uid: 'recreated' } }, true],
  [{ metadata: { deletionTimestamp: CREATED } }, true],
  [{ metadata: { annotations: { [ANNOTATIONS.cancel]: 'true' } } }, true],
  [{ status: { phase: 'Failed' } }, true],
])('takes the change %j during a start for a withdrawal: %s', (change, expected) => {
  expect(wasWithdrawn(execution(), change && execution(change))).toBe(expected);
});
