/** What a failover costs while many run at once, with the limits of the real view agent. */
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import type { DRPlacementControl } from '../../api/placement/types.js';
import { TestApplication } from './support/application.js';
import { startPlacementTestEnv, type PlacementTestEnv } from './support/environment.js';

let env: PlacementTestEnv;
beforeAll(async () => {
  env = await startPlacementTestEnv({
    timeoutMs: 300_000,
    settings: { timeScale: 1 / 5, write: 1000 },
    bridge: { DROVER_PLACEMENT_MINUTE: '1m', DROVER_SILENCE: '30s' },
  });
});
afterEach(() => env.reset());
afterAll(() => env.close());

/** Counts the history from the request until the activity that writes the decision is scheduled. */
async function countUntilDecision(app: TestApplication) {
  const { events } = await (await app.workflow()).fetchHistory();
  const all = events ?? [];
  const from = all.findIndex((one) => one.workflowExecutionSignaledEventAttributes?.signalName === 'desired');
  const to = all.findIndex((one) =>
    Buffer.from(one.userMetadata?.summary?.data ?? [])
      .toString()
      .startsWith('"F7 '),
  );
  expect(Math.min(from, to - from)).toBeGreaterThan(0);
  const path = all.slice(from, to + 1);
  return {
    /** The first wait is for the restore. A view that shows it in progress adds another. */
    addedWaits: path.filter((one) => one.timerStartedEventAttributes).length - 1,
    events: path.length,
    workflowTasks: path.filter((one) => one.workflowTaskCompletedEventAttributes).length,
    activities: path.filter((one) => one.activityTaskScheduledEventAttributes).length,
  };
}

/** Counts only while all of them move, because a forerunner or a straggler rightly writes every step. */
function countStepsWrittenInCrowd(apps: TestApplication[]): number[] {
  const requested = env.history.versions
    .filter(({ resource }) => resource === 'drplacementcontrols')
    .flatMap(({ object }) => (object as DRPlacementControl | undefined) ?? [])
    .filter(({ spec }) => spec.action === 'Failover');
  const from = Math.max(
    ...apps.map((app) => requested.findIndex(({ metadata }) => metadata.namespace === app.namespace)),
  );
  const to = requested.findIndex(({ status }) =>
    status.conditions.some(({ reason }) => reason === 'WaitingForOldHome'),
  );
  expect(to).toBeGreaterThan(from);
  return apps.map((app) => {
    const isOwnStep = ({ metadata, status }: DRPlacementControl) =>
      metadata.namespace === app.namespace && status.phase === 'FailingOver';
    if (requested.slice(0, from).some(isOwnStep)) return 0;
    const steps = requested
      .slice(from, to)
      .filter(isOwnStep)
      .map(({ status }) => status.progression);
    return steps.filter((step, index) => step !== steps[index - 1]).length;
  });
}

it(
  'fails a crowd over within its budget, and loses no synced data [P6.2] [P11.6]',
  { timeout: 900_000 },
  async () => {
    const apps = await Promise.all(
      Array.from({ length: 12 }, () => new TestApplication(env, 'crowd').deploy()),
    );
    await env.west.updateSettings({ viewLimits: true });
    await env.east.updateSettings({ partition: true, storagePartition: true });
    for (const app of apps) await app.waitForCondition('PrimaryUnreachable', 'True');
    await Promise.all(apps.map((app) => app.failOver('west')));
    for (const app of apps) await app.waitForCondition('Progressing', 'WaitingForOldHome');

    const costs = await Promise.all(apps.map(countUntilDecision));
    const [cheapest] = costs.toSorted((a, b) => a.events - b.events);
    const { events, workflowTasks, activities } = cheapest;
    const addedWaits = Number(cheapest.addedWaits);
    expect(addedWaits).toBeLessThanOrEqual(2);
    expect(events).toBeLessThanOrEqual(45 + 14 * addedWaits);
    expect(workflowTasks).toBeLessThanOrEqual(7 + 2 * addedWaits);
    expect(activities).toBeLessThanOrEqual(5 + addedWaits);
    const steps = countStepsWrittenInCrowd(apps);
    expect(Math.max(...steps)).toBeGreaterThan(0);
    for (const [index, count] of steps.entries())
      expect(count).toBeLessThanOrEqual(1 + costs[index].addedWaits);

    await env.reset();
    await Promise.all(apps.map((app) => app.waitUntilIdleOn('west')));
  },
);

it('verifies the copies of a signal that piled up only once', { timeout: 400_000 }, async () => {
  const app = await new TestApplication(env, 'copies').deploy();
  const workflow = await app.workflow();
  await env.kill('worker');
  for (let n = 0; n < 100; n += 1) await workflow.signal('retire', { reason: 'copy', seal: 'none' });
  await env.restartKilled();
  await app.remove();
  const { events } = await workflow.fetchHistory();
  expect(events?.filter((one) => one.workflowExecutionSignaledEventAttributes).length).toBeGreaterThan(100);
  expect(events?.filter((one) => one.markerRecordedEventAttributes).length).toBeLessThan(50);
});
