import { expect, it } from 'vitest';
import { withFailingActivity } from './waits.js';

const AT = { resumed: 'Planning', now: new Date(0) };
const progressing = (status: 'True' | 'False', reason: string, message: string) => ({
  conditions: [{ type: 'Progressing', status, reason, message, lastTransitionTime: AT.now.toISOString() }],
});

it('shows a failing activity once, and removes it when the activity recovers', () => {
  const running = progressing('True', 'Planning', '');
  const failing = withFailingActivity(running, 'refused', AT);
  expect(failing).toMatchObject(progressing('False', 'ActivityFailing', 'refused'));
  expect(withFailingActivity(failing, 'refused', AT)).toBeUndefined();
  expect(withFailingActivity(failing, undefined, AT)).toEqual(running);
  expect(withFailingActivity(running, undefined, AT)).toBeUndefined();
});

it("keeps the workflow's own waiting reason", () => {
  const waiting = progressing('False', 'Locked', 'locked by ann');
  const failing = withFailingActivity(waiting, 'refused', AT);
  expect(failing).toMatchObject(progressing('False', 'Locked', 'locked by ann; meanwhile, refused'));
  expect(withFailingActivity(failing, undefined, AT)).toEqual({
    ...waiting,
    waits: [{ reason: 'Locked', message: 'locked by ann', requests: ['unlock'] }],
  });
});

it('keeps the start and the cause of a wait that release 0.2.0 stored as a sentence', () => {
  const since = '2026-01-01T00:00:00Z';
  const message = 'waiting for approval despite autoApply: it destroys 2 resources (plan 3f9a60c2b7d1)';
  const waiting = progressing('False', 'ApprovalRequired', `${message} (since ${since})`);
  expect(withFailingActivity(waiting, 'refused', AT)).toMatchObject({
    waits: [{ message, since, cause: 'it destroys 2 resources' }, { reason: 'ActivityFailing' }],
  });
});
