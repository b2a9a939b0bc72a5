/** The Failover and Relocate actions in DR plans (P15). */
import { afterEach, beforeAll, expect, it } from 'vitest';
import { API_VERSION } from '../../api/core/group.js';
import { isTerminalExecution } from '../../api/core/phase.js';
import type { Action, ActionStatus, DRPlanExecution } from '../../api/plan/types.js';
import { deleteSimS3Prefix } from '../../local/placement/s3.js';
import { droverIn } from '../support/drover-in.js';
import { poll } from '../support/poll.js';
import { servePlanNamespace } from '../support/shipped-rbac.js';
import { TestApplication } from './support/application.js';
import type { PlacementTestEnv } from './support/environment.js';
import { sharedPlacementEnv } from './support/shared-environment.js';

let env: PlacementTestEnv;
beforeAll(async () => {
  env = await sharedPlacementEnv();
});
afterEach(() => env.reset());

const LONG_TIMEOUT = { timeout: 600_000 };
const HOUR_MS = 3_600_000;

const move = (type: string, { namespace }: TestApplication, more: Partial<Action> = {}): Action => ({
  name: namespace,
  type,
  placement: { name: 'app', namespace, cluster: 'west' },
  ...more,
});

/** Creates a plan with one stage per list of actions. Its service account can only move these applications. */
async function createPlan(apps: TestApplication[], ...stages: Action[][]) {
  const namespace = apps[0]?.namespace ?? '';
  await servePlanNamespace(env.hub, namespace);
  const create = (kind: string, name: string, spec: object) =>
    env.hub.create({ apiVersion: API_VERSION, kind, metadata: { namespace, name }, spec });
  await env.hub.create({
    apiVersion: 'v1',
    kind: 'ServiceAccount',
    metadata: { namespace, name: 'mover' },
  });
  const acceptsLoss = stages.flat().some(({ placement }) => placement?.acceptLoss);
  for (const app of apps)
    await app.allow({ kind: 'ServiceAccount', namespace, name: 'mover' }, [
      'get',
      'list',
      'watch',
      'patch',
      ...(acceptsLoss ? ['resolve'] : []),
    ]);
  for (const [index, actions] of stages.entries()) await create('DRWorkflow', `w${index}`, { actions });
  await create('DRPlan', 'plan', {
    serviceAccountName: 'mover',
    readiness: { gate: false },
    stages: stages.map((_, index) => ({
      name: `s${index}`,
      dependsOn: index === 0 ? [] : [`s${index - 1}`],
      workflows: [{ workflowRef: { name: `w${index}` } }],
    })),
  });
  await poll(
    () =>
      env.hub.get<{ status?: { phase?: string } }>({
        apiVersion: API_VERSION,
        kind: 'DRPlan',
        namespace,
        name: 'plan',
      }),
    (plan) => plan?.status?.phase === 'Ready',
  );
  const cli = (...args: string[]) => droverIn(env.dataDir, ...args, '-n', namespace);
  const read = (name: string) =>
    env.hub.get<DRPlanExecution>({ apiVersion: API_VERSION, kind: 'DRPlanExecution', namespace, name });
  const ended = async (name: string): Promise<ActionStatus[]> => {
    const found = await poll(
      () => read(name),
      (execution) => isTerminalExecution(execution?.status?.phase),
      300_000,
    );
    return (found?.status?.stageStatuses ?? [])
      .flatMap((stage) => stage.workflowExecutions ?? [])
      .flatMap((workflow) => workflow.actionStatuses ?? []);
  };
  return {
    cli,
    read,
    ended,
    run: (spec: object = {}) =>
      create('DRPlanExecution', 'run', { planRef: 'plan', operationType: 'Execute', ...spec }),
    async revert(name = 'revert') {
      expect(await cli('revert', 'run', '--name', name, '--yes')).toMatchObject({ code: 0 });
      return ended(name);
    },
  };
}

it(
  'requests each of three failovers once although the worker is killed in stage two, and relocates all back on revert [P15.1] [P15.2] [P15.3] [P15.4]',
  LONG_TIMEOUT,
  async () => {
    const apps = await Promise.all([
      new TestApplication(env, 'db').deploy(),
      new TestApplication(env, 'shop').deploy({ storageClass: 'regional-mode' }),
      new TestApplication(env, 'mail').deploy(),
    ]);
    const [db, shop, mail] = apps;
    const plan = await createPlan(
      apps,
      [move('Failover', db)],
      [move('Failover', shop), move('Failover', mail)],
    );
    expect(await plan.cli('preflight', 'plan')).toMatchObject({
      code: 0,
      out: expect.stringContaining('would accept Failover to west'),
    });
    await env.west.updateSettings({ modeNever: true });
    for (const app of apps) await app.allowLossOfLinesNotOn('west');
    await plan.run();
    await shop.waitUntilWaitingAt('F3');
    await env.kill('worker');
    await env.reset();
    const placement = {
      from: 'east',
      to: 'west',
      phase: 'FailedOver',
      availableSeconds: expect.any(Number),
      lastGroupSyncTime: expect.any(String),
    };
    expect(await plan.ended('run')).toMatchObject(
      apps.map(() => ({ phase: 'Succeeded', outputs: { placement } })),
    );
    for (const app of apps) expect((await app.waitUntilIdleOn('west')).metadata.generation).toBe(2);
    expect(await plan.revert()).toMatchObject(apps.map(() => ({ phase: 'Succeeded' })));
    for (const app of apps)
      expect(await app.waitUntilIdleOn('east')).toMatchObject({
        metadata: { generation: 3 },
        status: { phase: 'Relocated' },
      });
    await Promise.all(apps.map((app) => app.remove()));
  },
);

it(
  'runs a test failover and skips a relocate in a Drill, and ends the test in its clean-up [P15.1] [P15.3]',
  LONG_TIMEOUT,
  async () => {
    const [tested, left] = await Promise.all([
      new TestApplication(env, 'tested').deploy(),
      new TestApplication(env, 'left').deploy(),
    ]);
    const plan = await createPlan([tested, left], [move('Failover', tested), move('Relocate', left)]);
    await tested.allowLossOfLinesNotOn('east');
    const fence = { placements: [`${tested.namespace}/app`] };
    await env.hub.patch(
      { apiVersion: API_VERSION, kind: 'DRPlan', namespace: tested.namespace, name: 'plan' },
      { spec: { drill: { fence, default: 'Run', holdFor: '1h' } } },
      { kind: 'merge' },
    );
    await plan.run({ runMode: 'Drill' });
    await poll(
      () => plan.read('run'),
      (execution) => execution?.status?.waitingFor === 'Hold',
      300_000,
    );
    expect((await tested.get())?.status?.progression).toBe('TestingFailover');
    expect(await plan.cli('clean-up', 'run', '--yes')).toMatchObject({ code: 0 });
    expect(await plan.ended('run')).toMatchObject([
      { phase: 'Succeeded' },
      { reason: 'NothingTested', message: 'a Drill does not relocate' },
    ]);
    expect((await tested.waitUntilIdleOn('east')).status?.phase).toBe('Deployed');
    expect((await left.get())?.metadata.generation).toBe(1);
    await Promise.all([tested.remove(), left.remove()]);
  },
);

it(
  'stops watching on cancel without stopping the move, and reverts only when the peer is ready [P15.3]',
  LONG_TIMEOUT,
  async () => {
    const app = await new TestApplication(env, 'cancel').deploy();
    const plan = await createPlan([app], [move('Relocate', app, { timeout: '60s' })]);
    await env.west.updateSettings({ restoreDelay: HOUR_MS });
    await plan.run();
    await app.waitUntilWaitingAt('R6');
    await plan.cli('cancel', 'run', '--yes');
    expect(await plan.ended('run')).toMatchObject([{ reason: 'Cancelled', effect: 'Done' }]);
    expect(await plan.revert('early')).toMatchObject([{ phase: 'Failed', reason: 'PeerNotReady' }]);
    await env.west.updateSettings({ restoreDelay: 0 });
    await app.waitUntilIdleOn('west');
    expect(await plan.revert()).toMatchObject([{ phase: 'Succeeded' }]);
    await app.waitUntilIdleOn('east');
    await app.remove();
  },
);

it.for(['an evacuation', 'one application'])(
  'undoes no step after the failover of %s while the old site is not ready [S14.8]',
  LONG_TIMEOUT,
  async (kind) => {
    const app = await new TestApplication(env, 'guarded').deploy();
    const pause = { type: 'Wait', wait: { duration: '1ms' } };
    const plan = await createPlan(
      [app],
      [move('Failover', app, kind === 'an evacuation' ? { placement: { from: 'east' } } : {})],
      [{ name: 'dns', ...pause, rollback: pause }],
    );
    await allowListing(app.namespace);
    await app.allowLossOfLinesNotOn('west');
    await env.east.updateSettings({ partition: true });
    await plan.run();
    expect((await plan.ended('run'))[0]).toMatchObject({ phase: 'Succeeded' });
    const refusal = { code: 1, out: expect.stringContaining('cannot return yet') };
    expect(await plan.cli('revert', 'run', '--dry-run')).toMatchObject(refusal);
    await plan.cli('revert', 'run', '--name', 'early', '--yes');
    expect(await plan.ended('early')).toEqual([]);
    expect((await plan.read('early')).status.reason).toBe('TargetGivenUp');
    await env.reset();
    await app.waitUntilIdleOn('west');
    expect(await plan.revert('late')).toMatchObject([{ phase: 'Succeeded' }, { phase: 'Succeeded' }]);
    await app.waitUntilIdleOn('east');
    await app.remove();
  },
);

it('holds an automatic rollback until the old site is ready [S14.8]', LONG_TIMEOUT, async () => {
  const app = await new TestApplication(env, 'held').deploy();
  const pause = { type: 'Wait', wait: { duration: '1ms' } };
  const missing = { apiVersion: 'v1', kind: 'ConfigMap', name: 'missing' };
  const never = {
    type: 'Wait',
    wait: { for: missing, ready: true },
    timeout: '1s',
    retryPolicy: { limit: 0 },
  };
  const plan = await createPlan(
    [app],
    [move('Failover', app)],
    [{ name: 'dns', ...pause, rollback: pause }],
    [{ name: 'check', ...never }],
  );
  await env.hub.patch(
    { apiVersion: API_VERSION, kind: 'DRPlan', namespace: app.namespace, name: 'plan' },
    { spec: { onFailure: 'Rollback' } },
    { kind: 'merge' },
  );
  await app.allowLossOfLinesNotOn('west');
  await env.east.updateSettings({ partition: true });
  await plan.run();
  await poll(
    () => plan.read('run'),
    (run) => /^the rollback waits: .*cannot return yet/.test(run?.status?.message ?? ''),
    120_000,
  );
  await env.reset();
  await plan.ended('run');
  expect((await plan.read('run')).status.conditions).toContainEqual(
    expect.objectContaining({ type: 'RolledBack', status: 'True' }),
  );
  await app.waitUntilIdleOn('east');
  await app.remove();
});

it('fails over without a claim whose loss the plan accepts [P27.4]', LONG_TIMEOUT, async () => {
  const app = await new TestApplication(env, 'cache').deploy();
  await deleteSimS3Prefix(env.east.store, `${app.namespace}/`);
  const plan = await createPlan(
    [app],
    [move('Failover', app, { placement: { name: 'app', cluster: 'west', acceptLoss: true } })],
  );
  await plan.run();
  expect(await plan.ended('run')).toMatchObject([{ phase: 'Succeeded' }]);
  await app.waitForEvent('ClaimsNotRestored', `${app.namespace}/data`);
  await app.remove();
});

it(
  'evacuates what it may change although the worker is killed, and brings back only that [P28.5] [P28.6] [P28.7] [P28.8]',
  LONG_TIMEOUT,
  async () => {
    const apps = await Promise.all([
      new TestApplication(env, 'db').deploy(),
      new TestApplication(env, 'shop').deploy({ storageClass: 'regional-mode' }),
      new TestApplication(env, 'denied').deploy(),
    ]);
    const [db, shop, denied] = apps;
    const label = ({ key }: TestApplication, site: string | null) =>
      env.hub.patch(key, { metadata: { labels: { site } } }, { kind: 'merge' });
    for (const app of apps) await label(app, db.namespace);
    const selector = { matchLabels: { site: db.namespace } };
    const plan = await createPlan(
      [db, shop],
      [
        move('Failover', db, {
          placement: { from: 'east', allNamespaces: true, selector, acceptLoss: true },
        }),
      ],
    );
    await allowListing(db.namespace);
    expect((await plan.cli('preflight', 'plan')).out).toContain('2 of 3 applications');
    await env.west.updateSettings({ modeNever: true });
    for (const app of apps) await app.allowLossOfLinesNotOn('west');
    await plan.run();
    await shop.waitUntilWaitingAt('F3');
    await env.kill('worker');
    await label(db, null);
    await env.reset();
    expect(await plan.ended('run')).toMatchObject([
      {
        reason: 'NotAllMoved',
        message: expect.stringMatching(`${denied.namespace}/app: .*cannot patch`),
        outputs: { evacuation: { available: 2, stuck: 0, leftOut: 1 } },
      },
    ]);
    await denied.relocate('west');
    expect(await plan.revert()).toMatchObject([{ phase: 'Succeeded' }]);
    for (const app of [db, shop]) expect((await app.waitUntilIdleOn('east')).metadata.generation).toBe(3);
    expect((await denied.waitUntilIdleOn('west')).metadata.generation).toBe(2);
    await Promise.all(apps.map((app) => app.remove()));
  },
);

it(
  'neither passes preflight nor succeeds for an application that is on its lost target [P15.3]',
  LONG_TIMEOUT,
  async () => {
    const app = await new TestApplication(env, 'stranded').deploy();
    const to = (name: string) =>
      move('Relocate', app, { name, placement: { name, namespace: app.namespace, cluster: 'east' } });
    const plan = await createPlan([app], [to('app')], [to('retired')]);
    await env.east.updateSettings({ partition: true });
    await app.waitForCondition('PrimaryUnreachable', 'True');
    const { code, out } = await plan.cli('preflight', 'plan');
    expect([code === 0, out]).toEqual([
      false,
      expect.stringMatching(/cannot run on east[^]*retired.* does not exist/),
    ]);
    await plan.run();
    expect((await plan.ended('run'))[0]).toMatchObject({ phase: 'Failed', reason: 'Unreachable' });
    await env.reset();
    await app.remove();
  },
);

/** Lets the plan of a namespace list the placements of all. */
async function allowListing(namespace: string): Promise<void> {
  const apiGroup = 'rbac.authorization.k8s.io';
  const common = { apiVersion: `${apiGroup}/v1`, metadata: { name: namespace } };
  const rules = [
    { apiGroups: ['ramendr.openshift.io'], resources: ['drplacementcontrols'], verbs: ['list'] },
  ];
  await env.hub.create({ ...common, kind: 'ClusterRole', rules });
  await env.hub.create({
    ...common,
    kind: 'ClusterRoleBinding',
    subjects: [{ kind: 'ServiceAccount', namespace, name: 'mover' }],
    roleRef: { apiGroup, kind: 'ClusterRole', name: namespace },
  });
}

it(
  'does not wait for a whole copy in an Emergency run, and reports that [P29.2] [P29.5]',
  LONG_TIMEOUT,
  async () => {
    const app = await new TestApplication(env, 'urgent').deploy();
    await env.east.updateSettings({ resyncDelay: 600_000 });
    await env.west.updateSettings({ timeScale: 10 });
    await app.failOver('west');
    await app.until(({ status }) => status?.phase === 'FailedOver' && status.progression === 'Completed');
    await app.waitForCondition('CopyAtRisk', 'Incomplete');
    const placement = { from: 'west', namespace: app.namespace };
    const plan = await createPlan([app], [move('Failover', app, { placement })]);
    expect((await plan.cli('preflight', 'plan')).out).toContain('is incomplete');
    await plan.run({ runMode: 'Emergency', reason: 'west is flooded' });
    expect(await plan.ended('run')).toMatchObject([
      {
        phase: 'Succeeded',
        reason: 'WithoutData',
        message: expect.stringContaining('1 with incomplete data'),
      },
    ]);
    await app.waitForCondition('Stuck', 'SourceStillPrimary');
    await env.reset();
    await app.failOver('west');
    await app.waitUntilIdleOn('west');
    await app.remove();
  },
);

it(
  'runs no stage after a failover without data, until the loss is accepted [P29.5]',
  LONG_TIMEOUT,
  async () => {
    const app = await new TestApplication(env, 'wiki').create({
      spec: { pvcSelector: { matchLabels: { app: 'wikki' } } },
    });
    await app.waitForCondition('CopyAtRisk', 'NoClaims');
    await app.waitForCondition('PeerReady', 'True');
    await app.waitForWriteOn('east');
    const plan = await createPlan([app], [move('Failover', app)], [move('Failover', app, { name: 'later' })]);
    await env.east.updateSettings({ viewDead: true });
    await plan.run();
    const [failover, ...later] = await plan.ended('run');
    expect(failover).toMatchObject({
      phase: 'Failed',
      reason: 'WithoutData',
      message: expect.stringContaining('--accept-loss'),
    });
    expect(later.filter(({ phase }) => phase === 'Succeeded')).toEqual([]);
    const [image = ''] = (await env.east.images()).filter((one) => one.includes(`${app.namespace}.`));
    expect(await env.east.lines(image)).toContain((await env.east.written(image))[0]);
    await env.reset();
    await app.waitUntilWaitingAt('F9');
    await app.annotate('resolve', '2/F9/skip');
    await app.remove();
  },
);

it.each(['is cancelled', 'times out'])(
  'withdraws a failover that has not begun when its action %s [P15.3]',
  LONG_TIMEOUT,
  async (how) => {
    const app = await new TestApplication(env, 'late').deploy();
    const plan = await createPlan(
      [app],
      [move('Failover', app, how === 'times out' ? { timeout: '15s' } : {})],
    );
    await env.west.updateSettings({ viewDead: true });
    await plan.run();
    await app.waitUntilWaitingAt('F1');
    if (how === 'is cancelled') await plan.cli('cancel', 'run', '--yes');
    expect(await plan.ended('run')).toMatchObject([
      {
        reason: how === 'times out' ? 'Timeout' : 'Cancelled',
        message: expect.stringContaining('was withdrawn'),
      },
    ]);
    await env.reset();
    // This also checks that east has every line that was written.
    const { spec } = await app.waitUntilIdleOn('east');
    expect(spec.action).toBeUndefined();
    await app.remove();
  },
);
