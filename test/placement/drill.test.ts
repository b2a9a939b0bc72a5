/** A Failover action in a fenced drill (O4.3). */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { isDrpcIdle } from '../../api/placement/control.js';
import { openStack, actionAt, condition } from '../support/stack.js';
import type { Stack } from '../support/stack.js';
import { steer, untilWaiting } from '../support/steering.js';
import { readEndpoints } from '../../local/endpoints.js';
import { dataPaths } from '../../local/data/paths.js';
import { TestApplication } from './support/application.js';
import type { PlacementTestEnv } from './support/environment.js';
import { sharedPlacementEnv } from './support/shared-environment.js';

let env: PlacementTestEnv;
let stack: Stack;
beforeAll(async () => {
  env = await sharedPlacementEnv();
  const paths = dataPaths(env.dataDir);
  const { temporal } = await readEndpoints(paths.endpoints);
  stack = await openStack('drill', { at: { kubeconfig: paths.kubeconfig, temporal } });
});
afterAll(() => stack.close());

it(
  'tests the failover of a listed placement, ends the test, and refuses any other [O4.3] [O4.7]',
  { timeout: 600_000 },
  async () => {
    const apps = await Promise.all(
      ['listed', 'other'].map((name) => new TestApplication(env, name).deploy()),
    );
    const [listed, other] = apps;
    await listed.allowLossOfLinesNotOn('east');
    const actions = apps.map(({ namespace }) => ({
      name: namespace,
      type: 'Failover',
      placement: { name: 'app', namespace, cluster: 'west' },
    }));
    const drill = {
      fence: { placements: [`${listed.namespace}/app`] },
      default: 'Run' as const,
      holdFor: '1h',
    };
    await stack.simplePlan('plan', actions, { plan: { drill } });
    const held = await untilWaiting(stack, await stack.execute('plan', { runMode: 'Drill' }), 'Hold');
    expect([actionAt(held, 0, 0, 0).phase, actionAt(held, 0, 0, 1).reason]).toEqual([
      'Succeeded',
      'PolicyRefused',
    ]);
    expect((await listed.get()).status.progression).toBe('TestingFailover');
    await steer(stack, held, 'clean-up');
    expect(condition(await stack.ended(held), 'CleanedUp').reason).toBe('Undone');
    expect((await listed.waitUntilIdleOn('east')).status.phase).toBe('Deployed');
    expect((await other.get()).metadata.generation).toBe(1);
    await Promise.all(apps.map((app) => app.remove()));
  },
);

it('promotes no test by accident, from Git or from a plan [P8.2] [P15.5]', { timeout: 600_000 }, async () => {
  const app = await new TestApplication(env, 'kept').deploy();
  const { namespace } = app;
  const { apiVersion, kind, spec } = (await app.get())!;
  const declared = {
    drPolicyRef: spec.drPolicyRef,
    placementRef: spec.placementRef,
    pvcSelector: spec.pvcSelector,
    dryRun: false,
  };
  const sync = () =>
    env.hub.patch(
      app.key,
      { apiVersion, kind, metadata: { name: 'app', namespace }, spec: declared },
      { kind: 'apply', fieldManager: 'argocd', force: true },
    );
  await sync();
  await app.test('west');
  await expect(sync()).rejects.toThrow('argocd declares no spec.action');

  await stack.simplePlan('real', [
    { name: 'move', type: 'Failover', placement: { name: 'app', namespace, cluster: 'west' } },
  ]);
  const run = await stack.execute('real');
  await stack.until(run, (now) => JSON.stringify(now.status ?? {}).includes('waits until the test ends'));
  expect((await app.get()).spec.dryRun).toBe(true);
  await app.patch({ spec: { action: null, dryRun: null } });
  const ended = await stack.ended(run);
  expect([ended.status.phase, actionAt(ended, 0, 0, 0).message]).toEqual([
    'Succeeded',
    expect.not.stringContaining('test copy'),
  ]);
  await app.allowLossOfLinesNotOn('west');
  await app.until(isDrpcIdle);
  await app.remove();
});
