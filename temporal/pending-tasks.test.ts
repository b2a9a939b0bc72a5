import { expect, it } from 'vitest';
import { findWaitingTask } from './pending-tasks.js';

it.each([
  ['drover-1a2b3c4d', 'activity'],
  ['drover-1a2b3c4d-waits', 'wait'],
  ['drover-1a2b3c4d/site/east/waits', 'wait'],
  ['drover-1a2b3c4d/site/waits', 'activity'],
  ['drover-1a2b3c4d/site/east-waits', 'activity'],
])('an HTTP action on the queue %s waits for the slot of a(n) %s', (name, what) => {
  const pending = {
    state: 1,
    activityType: { name: 'http' },
    scheduledTime: { seconds: 1 },
    activityOptions: { taskQueue: { name } },
  };
  expect(findWaitingTask({ pendingActivities: [pending] })).toMatchObject({ what, queue: name });
});
