import { msToTs } from '@temporalio/common/time';
import { expect, it } from 'vitest';
import { timeWaitingForAgents } from './agent-waits.js';

const sleep = (from: number, to: number) => [
  { eventTime: msToTs(from), timerStartedEventAttributes: {} },
  { eventTime: msToTs(to), workflowExecutionSignaledEventAttributes: {} },
];

it('counts only the sleep within the move', () => {
  const events = [...sleep(1000, 15_000), ...sleep(16_000, 16_400), ...sleep(19_000, 30_000)];
  expect(timeWaitingForAgents({ events }, 15_000, 18_000)).toBe(400);
});
