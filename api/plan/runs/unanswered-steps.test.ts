import { expect, it } from 'vitest';
import { summarizeUnanswered } from './unanswered-steps.js';

const TOLERATED = { phase: 'Skipped', reason: 'ToleratedInEmergency' };
const GIVEN_UP = { phase: 'Skipped', reason: 'SkippedByUser', unreachable: { kind: 'Site' } };
const nested = (unanswered: string) => ({ outputs: { planExecutionRef: { unanswered } } });

it.each([
  [{ ...TOLERATED, unanswered: true }, 'Emergency', 'Passed'],
  [TOLERATED, 'Emergency', undefined],
  [{ ...TOLERATED, outputs: { httpResponse: { statusCode: 503 } } }, 'Emergency', 'Passed'],
  [{ ...TOLERATED, outputs: { httpResponse: { statusCode: 500 } } }, 'Emergency', undefined],
  [GIVEN_UP, 'Emergency', 'Passed'],
  [GIVEN_UP, 'Planned', undefined],
  [{ phase: 'Succeeded', ...nested('Passed') }, 'Planned', 'Passed'],
  [{ phase: 'Failed', ...nested('Failed') }, 'Emergency', 'Failed'],
  [{ phase: 'Failed', reason: 'NotFound', clusterStatuses: [{ reason: 'NotReady' }] }, 'Emergency', 'Failed'],
  [{ phase: 'Failed', reason: 'NotFound' }, 'Emergency', undefined],
])('classifies %j in run mode %s as %s [O2.12]', (action, runMode, expected) => {
  expect(summarizeUnanswered([{ workflowExecutions: [{ actionStatuses: [action] }] }], runMode)).toBe(
    expected,
  );
});
