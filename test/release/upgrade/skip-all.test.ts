/** No component of release 0.3.0 turns `revert --skip-all` into a real revert. */
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { applyCrds, readObjects } from '../../../local/apply.js';
import { RELEASES } from '../../compat/releases.js';
import { kill, repairStack } from '../../support/stack-processes.js';
import { openStack, unique, type Stack } from '../../support/stack.js';
import { buildRelease, thisBuild, type Build } from './builds.js';
import { createFleet, type Fleet } from './fleet.js';

const BUILD_TIMEOUT_MS = 1_200_000;
const SKIP_ALL = { skipActions: ['*'], reason: 'the new site is home' };

const current = await thisBuild();
let old: Build;
let stack: Stack;
let fleet: Fleet;
beforeAll(async () => {
  old = await buildRelease(RELEASES.find(({ commit }) => commit.startsWith('61c0748c')));
  stack = await openStack('skip-all', { admission: 'disabled' });
  await kill('bridge', 'worker');
  fleet = createFleet();
}, BUILD_TIMEOUT_MS);
afterAll(async () => {
  await fleet.close();
  await define(current);
  await repairStack();
  await stack.close();
});

const define = async ({ root }: Build) =>
  applyCrds(stack.kube, await readObjects(join(root, 'deploy', 'crds')));

/** The CRDs are those of the bridge. */
async function install({ bridge, worker }: { bridge: Build; worker?: Build }): Promise<void> {
  await fleet.close();
  await define(bridge);
  if (worker !== undefined) await fleet.start('worker', worker);
  await fleet.start('bridge', bridge);
}

/** Runs a plan that creates a ConfigMap, which a real revert would delete. */
async function runPlan({ isNested }: { isNested: boolean }) {
  const [name, outer] = [unique('plan'), unique('outer')];
  const type = { apiVersion: 'v1', kind: 'ConfigMap' };
  const manifest = JSON.stringify({ ...type, metadata: { name } });
  await stack.simplePlan(name, [{ name: 'create', type: 'KubernetesResource', resource: { manifest } }]);
  if (isNested) await stack.simplePlan(outer, [{ name: 'inner', type: 'Plan', plan: { name } }]);
  const run = await stack.ended(await stack.execute(isNested ? outer : name));
  expect(run.status.phase).toBe('Succeeded');
  const readState = async () => ({
    exists: (await stack.kube.get({ ...type, namespace: stack.namespace, name })) !== undefined,
    phase: (await stack.getPlan(name)).status.phase,
  });
  return { run, readState };
}

it('is refused by the older bridge [S5.64]', async () => {
  await install({ bridge: old, worker: old });
  const { run, readState } = await runPlan({ isNested: false });
  const { status } = await stack.ended(await stack.revert(run, SKIP_ALL));
  expect(status).toMatchObject({ phase: 'Failed', message: expect.stringContaining('is not an action of') });
  expect(await readState()).toEqual({ exists: true, phase: 'Executed' });
});

it('works with the older worker, also for a run with a nested plan [S5.64]', async () => {
  await install({ bridge: current, worker: old });
  const [flat, nested] = [await runPlan({ isNested: false }), await runPlan({ isNested: true })];
  expect((await stack.ended(await stack.revert(flat.run, SKIP_ALL))).status.phase).toBe('Succeeded');
  expect(await flat.readState()).toEqual({ exists: true, phase: 'Ready' });
  expect((await stack.ended(await stack.revert(nested.run, SKIP_ALL))).status.phase).toBe('Succeeded');
  expect(await nested.readState()).toEqual({ exists: true, phase: 'Ready' });
});

it('reverts no nested run if the bridge is downgraded after the start [S5.64]', async () => {
  await install({ bridge: current, worker: current });
  const { run, readState } = await runPlan({ isNested: true });
  await install({ bridge: current });
  const revert = await stack.until(
    await stack.revert(run, SKIP_ALL),
    ({ status }) => status?.temporal !== undefined,
  );
  await install({ bridge: old, worker: current });
  await stack.temporal.workflow.getHandle(revert.status.temporal.workflowId).result().catch(String);
  expect(await readState()).toEqual({ exists: true, phase: 'Executed' });
});
