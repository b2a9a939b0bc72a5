import { expect, it } from 'vitest';
import { findRecovery } from './recovery.js';

const at = (seconds: number): string => new Date(seconds * 1000).toISOString();
const write = { name: 'write', type: 'KubernetesResource', phase: 'Succeeded' };
const passed = { name: 'check', type: 'Wait', phase: 'Succeeded' };
const skipped = { ...passed, phase: 'Skipped', reason: 'SkippedByUser' };
const tolerated = { ...skipped, reason: 'ToleratedInEmergency' };
const nested = {
  name: 'plan',
  type: 'Plan',
  phase: 'Succeeded',
  outputs: { planExecutionRef: { skippedCheck: 'up' } },
};
const silent = { ...skipped, unreachable: { host: 'old' } };

/** Each action takes a second. Those named `check` are health checks. */
function recover(stages: { name: string }[][], recoveredAfter?: string): string {
  let now = 0;
  const stageStatuses = stages.map((actions, n) => {
    const actionStatuses = actions.map((action) => ({
      startTime: at(now),
      completionTime: at((now += 1)),
      ...action,
    }));
    return {
      name: `s${n}`,
      phase: 'Succeeded',
      completionTime: at(now),
      workflowExecutions: [{ actionStatuses }],
    };
  });
  const healthChecks = stages.flatMap((actions, s) =>
    actions.flatMap(({ name }, a) => (name === 'check' ? `${s}/0/${a}` : [])),
  );
  return findRecovery({ stageStatuses, objectives: { rto: { healthChecks } } } as never, recoveredAfter).kind;
}

it.each([
  ['it is the last action', [[write, skipped]]],
  ['only a write follows', [[write, skipped, write]]],
  ['another check passes', [[write, skipped, passed]]],
  ['it is in a nested plan', [[write, nested]]],
  ['an Emergency run tolerates its failure', [[write, tolerated, write]]],
  ['its target was down and no check follows', [[passed, write, silent]]],
  ['the stage that stops the clock has no check', [[write, skipped], [write]], 's1'],
])('a skipped health check leaves no recovery time if %s [O6.1]', (_, stages, goal?: string) => {
  expect(recover(stages, goal)).toBe('nothingRan');
});

it.each([
  ['a later check passes, and its own target was down', [[silent, write, passed]]],
  ['the stage that stops the clock has its own', [[write, skipped], [passed]], 's1'],
  ['the clock has stopped before', [[write], [skipped]], 's0'],
  ['its condition skipped it', [[write, { ...skipped, reason: 'WhenFalse' }]]],
  ['it is tolerated, and its target was down', [[write, { ...silent, reason: tolerated.reason }]]],
  ['it is tolerated, and a later check passes', [[tolerated, write, passed]]],
])('a run recovers without a health check if %s [O6.1]', (_, stages, goal?: string) => {
  expect(recover(stages, goal)).toBe('recovered');
});
