import { expect, it } from 'vitest';
import { warnAboutGivenUpTargets } from './given-up-targets.js';

const step = (name: string, type: string, second: number, more = {}) => ({
  name,
  type,
  phase: 'Succeeded',
  startTime: `2027-01-01T00:00:0${second}Z`,
  completionTime: `2027-01-01T00:00:0${second + 1}Z`,
  ...more,
});
const [leave, dns] = [step('leave', 'Failover', 1), step('dns', 'HTTP', 2)];
const hook = { name: 'peers-are-ready', type: 'Wait', phase: 'Skipped', hookType: 'pre-rollback' };

it.each([
  ['a later write', [leave, dns], {}, 1],
  ['an earlier write', [step('fence', 'HTTP', 0), leave], {}, 0],
  ['a later check', [leave, step('up', 'Wait', 2)], {}, 0],
  ['a hook that holds the revert', [leave, dns, hook], {}, 0],
  ['a later write that is undone', [leave, dns], { undone: ['0/0/1'] }, 0],
])('the warnings before the revert of a Failover with %s [S14.7]', (_, actionStatuses, more, count) => {
  const status = {
    stageStatuses: [{ name: 'all', workflowExecutions: [{ workflowRef: { name: 'all' }, actionStatuses }] }],
    ...more,
  };
  const warnings = warnAboutGivenUpTargets({ metadata: { name: 'run' }, spec: {}, status } as never);
  expect(warnings).toEqual(Array(count).fill(expect.stringContaining('undoes "dns" first')));
});
