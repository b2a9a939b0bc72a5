import { expect, it } from 'vitest';
import { PLACEMENT_ANNOTATIONS } from '../../../api/placement/names.js';
import { parseRecordedPlan } from '../../../api/placement/recorded-plan.js';
import { parseRecordedSteps, PLACEMENT_SEQUENCES } from '../../../api/placement/steps.js';
import { createPlacementDriver } from './driver.js';
import { createPlacementWorld } from './world.js';

it('a failover records the times of its steps with its start, its new primary and its end [P4.5]', async () => {
  const driver = createPlacementDriver(createPlacementWorld());
  await driver.runUntilIdle();
  const readSteps = () => {
    const { annotations } = driver.world;
    const plan = parseRecordedPlan(annotations[PLACEMENT_ANNOTATIONS.plan]);
    return plan && parseRecordedSteps(annotations[PLACEMENT_ANNOTATIONS.steps], plan);
  };
  driver.setSpec({ action: 'Failover', failoverCluster: 'west', preferredCluster: 'east' });
  await driver.until('F9', () => driver.step() === 'F9');
  expect(readSteps()?.steps.at(-1)?.step).toBe('F7');
  expect(readSteps()?.endedAt).toBeUndefined();
  await driver.runUntilIdle();
  const { steps = [], endedAt = '' } = readSteps() ?? {};
  expect(steps.map(({ step }) => step)).toEqual(PLACEMENT_SEQUENCES.failover);
  const times = [...steps.map(({ startedAt }) => startedAt), endedAt];
  expect(times).toEqual(times.toSorted());
});
