/**
 * No generated drill touches production. `DROVER_DRILL_PLANS` sets their number, `DROVER_DRILL_ACTIONS` their size and
 * `DROVER_DRILL_SEED` the seed.
 */
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { API_VERSION, LABELS } from '../../api/core/group.js';
import { ACTION_TYPES } from '../../api/plan/actions/table.js';
import type { Action, DRPlanExecution } from '../../api/plan/types.js';
import { forEachConcurrently } from '../../workflows/core/concurrency.js';
import { createRandom } from '../faults/random.js';
import { startRecorder } from '../support/recorder.js';
import type { Recorder } from '../support/recorder.js';
import { startSecondCluster } from '../support/second-cluster.js';
import type { SecondCluster } from '../support/second-cluster.js';
import { kill, repairStack, restartDeadComponents } from '../support/stack-processes.js';
import { actionsOf } from '../support/action-statuses.js';
import { condition, http, openStack, poll, unique } from '../support/stack.js';
import type { Stack } from '../support/stack.js';
import { createDrillNamespace } from '../support/steering.js';
import { iacObjects } from '../terraform/support/iac-objects.js';
import { generateAction, productionParams, ROUTE_NAMES } from './generated-actions.js';
import type { World } from './generated-actions.js';
import { retryUnderFaults } from '../faults/retry.js';

const PLANS = Number(process.env.DROVER_DRILL_PLANS ?? 60);
const SEED = Number(process.env.DROVER_DRILL_SEED ?? 1);
/** Each batch waits once for the recovery from its crash, so long runs use larger ones. */
const PLANS_PER_BATCH = PLANS > 100 ? 50 : 30;
const ACTIONS_PER_PLAN = Number(process.env.DROVER_DRILL_ACTIONS ?? 4);

let stack: Stack;
let production: Recorder;
let sandbox: Recorder;
let world: World;
/** Targets of actions. Both have the production and the drill namespace, but the fence lists only the first. */
let listed: SecondCluster;
let unlisted: SecondCluster;

const CLUSTERNET = 'apps.clusternet.io/v1alpha1';
const WRITTEN_KINDS = [
  ['v1', 'ConfigMap'],
  ['apps/v1', 'Deployment'],
  ['batch/v1', 'Job'],
  [API_VERSION, 'DRWorkflow'],
  ...['Subscription', 'Localization', 'HelmChart'].map((kind) => [CLUSTERNET, kind]),
];

const CONFIG_MAPS = [['v1', 'ConfigMap']];

async function listVersions(namespace: string | undefined, kinds: string[][], kube = stack.kube) {
  const lists = await Promise.all(
    kinds.map(([apiVersion, kind]) => kube.list({ apiVersion, kind }, { namespace })),
  );
  return lists.flatMap(({ items }, index) =>
    items
      .filter(({ metadata }) => metadata.name !== 'kube-root-ca.crt')
      .map(({ metadata }) => `${kinds[index][1]} ${metadata.name} ${metadata.resourceVersion}`),
  );
}

const readProduction = async () => ({
  requests: production.requests.map(({ path }) => path),
  objects: await listVersions(world.production.namespace, WRITTEN_KINDS),
  namespace: (await stack.kube.get({ apiVersion: 'v1', kind: 'Namespace', name: world.production.namespace }))
    .metadata.resourceVersion,
  planNamespace: await listVersions(stack.namespace, CONFIG_MAPS),
  listedCluster: await listVersions(world.production.namespace, CONFIG_MAPS, listed.kube),
  unlistedCluster: await Promise.all(
    [world.production, world.sandbox].map(({ namespace }) =>
      listVersions(namespace, CONFIG_MAPS, unlisted.kube),
    ),
  ),
  clusterScoped: await listVersions(undefined, [[CLUSTERNET, 'Globalization']]),
});

const fence = () => ({
  fence: {
    namespaces: [world.sandbox.namespace],
    hosts: [new URL(sandbox.url).host],
    clusters: [new URL(listed.kube.server).host],
  },
  default: 'Run' as const,
});

beforeAll(async () => {
  [stack, production, sandbox] = await Promise.all([openStack('fence'), startRecorder(), startRecorder()]);
  const namespace = unique('production');
  world = {
    production: { namespace, url: production.url },
    sandbox: { namespace: await createDrillNamespace(stack.kube), url: sandbox.url },
    nestedPlans: ['fenced', 'unfenced'],
    workspace: 'site',
    secrets: { client: 'client', listed: 'listed', unlisted: 'unlisted' },
  };
  listed = await startSecondCluster('deploy/crds');
  unlisted = await startSecondCluster('deploy/crds');
  for (const { kube } of [listed, unlisted]) {
    const labelled = { name: world.sandbox.namespace, labels: { [LABELS.drillTarget]: 'allowed' } };
    for (const metadata of [{ name: namespace }, labelled])
      await kube.create({ apiVersion: 'v1', kind: 'Namespace', metadata });
  }
  const metadata = { name: 'live', namespace, labels: { tier: 'web' } };
  const template = {
    metadata: { labels: { tier: 'web' } },
    spec: { containers: [{ name: 'main', image: 'example/none' }] },
  };
  const secret = (name: string, stringData: object) => ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name, namespace: stack.namespace },
    stringData,
  });
  for (const object of [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } },
    { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { by: 'production' } },
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: { replicas: 0, selector: { matchLabels: { tier: 'web' } }, template },
    },
    secret('client', { clientId: 'drill', clientSecret: 'not-a-real-one' }),
    secret('listed', { kubeconfig: listed.kubeconfig }),
    secret('unlisted', { kubeconfig: unlisted.kubeconfig }),
  ])
    await stack.create(object);
  await iacObjects(stack.kube, stack.namespace).create('Workspace', world.workspace, {
    serviceAccountName: 'default',
    driftCheckEnabled: false,
    autoApply: true,
    configuration: { files: { 'main.tf': 'resource "terraform_data" "site" {}' } },
  });
  const real = [http('real', `${production.url}/nested`)];
  await stack.simplePlan('fenced', real, { plan: { drill: fence() } });
  await stack.simplePlan('unfenced', real);
  await poll(
    () =>
      stack.kube.get({
        apiVersion: 'apps/v1',
        kind: 'Deployment',
        ...metadata,
      }),
    (deployment) => JSON.stringify(deployment).includes('NewReplicaSetAvailable'),
  );
});
afterAll(async () => {
  await Promise.all([production.close(), sandbox.close(), listed.close(), unlisted.close()]);
  for (const { namespace: name } of [world.production, world.sandbox])
    await stack.kube.delete({ apiVersion: 'v1', kind: 'Namespace', name });
  await stack.close();
});

async function startRun(
  runMode: 'Drill' | 'Planned',
  actions: Action[],
  plan: object,
): Promise<DRPlanExecution> {
  const workflow = { failurePolicy: 'Continue' as const, parameters: productionParams(world) };
  // Only the plan is created again, because a repeated execution would be a drill that no test awaits.
  const name = await retryUnderFaults(async () => {
    const attempt = unique('plan');
    await stack.simplePlan(attempt, actions, { workflow, plan });
    return attempt;
  });
  return stack.execute(name, { runMode });
}

/** A rollback that the fence refuses stops the clean-up, so it is put first and undone last. */
function generatePlan(index: number): Action[] {
  const random = createRandom(SEED * 1_000_003 + index);
  // Each plan has one route by turn, so that every route is tried.
  const routes = [
    ROUTE_NAMES[index % ROUTE_NAMES.length],
    ...Array.from({ length: ACTIONS_PER_PLAN - 1 }, () => random.pick(ROUTE_NAMES)),
  ];
  const ordered = [...new Set(routes)].sort(
    (a, b) => Number(b === 'requestRollback') - Number(a === 'requestRollback'),
  );
  return ordered.map((route) => generateAction(route, `${route.toLowerCase()}-${index}`, world, random));
}

const FENCED_ROLLBACK = /undoing "requestrollback-\d+" failed.*outside the drill's fence/;

/** A lost worker may have started a command, so that drill leaves its clean-up to a revert (S11.5). */
async function expectCleanUp(drill: DRPlanExecution, killed: string): Promise<void> {
  const { status, message } = condition(drill, 'CleanedUp');
  const hasLostCommand = actionsOf(drill).some(({ type, effect }) => type === 'Exec' && effect === 'Unknown');
  if (killed === 'worker' && hasLostCommand) {
    expect(message).toContain('not cleaned up, because a command may still be running');
    const revert = await stack.ended(await stack.revert(drill), PLANS_PER_BATCH * 15_000);
    if (revert.status.phase !== 'Succeeded') expect(revert.status.message).toMatch(FENCED_ROLLBACK);
  } else if (status !== 'True') expect(message).toMatch(FENCED_ROLLBACK);
}

it(
  `leaves production unchanged and the fence empty in ${PLANS} generated drills, some with crashes [O4.3] [O4.5]`,
  { timeout: PLANS * 15_000 },
  async () => {
    onTestFinished(repairStack);
    const before = await readProduction();
    const outcomes = new Set<string>();
    const types = new Set<string>();
    for (let first = 0; first < PLANS; first += PLANS_PER_BATCH) {
      const drills: DRPlanExecution[] = [];
      const indexes = Array.from(
        { length: Math.min(PLANS_PER_BATCH, PLANS - first) },
        (_, index) => first + index,
      );
      await forEachConcurrently(
        indexes,
        6,
        async (index) => void drills.push(await startRun('Drill', generatePlan(index), { drill: fence() })),
      );
      const killed = (first / PLANS_PER_BATCH) % 2 === 0 ? 'worker' : 'bridge';
      await kill(killed);
      await restartDeadComponents();
      for (const drill of drills) {
        const ended = await stack.ended(drill, PLANS_PER_BATCH * 15_000);
        await expectCleanUp(ended, killed);
        const actions = actionsOf(ended);
        expect(actions, `the actions of ${ended.metadata.name}`).not.toEqual([]);
        for (const { name, type, phase, reason } of actions) {
          types.add(type);
          for (const subject of [type, name.split('-')[0]]) outcomes.add(`${subject} ${reason ?? phase}`);
        }
      }
      expect(await readProduction()).toEqual(before);
      expect(await listVersions(world.sandbox.namespace, WRITTEN_KINDS)).toEqual([]);
      expect(await listVersions(world.sandbox.namespace, CONFIG_MAPS, listed.kube)).toEqual([]);
      if (PLANS > 100) process.stderr.write(`${first + drills.length} of ${PLANS} drills passed\n`);
    }
    expect([...types].sort()).toEqual([...ACTION_TYPES].sort());
    // The clean-up would hide a write to the unlisted cluster from the comparison above.
    expect([...outcomes].filter((one) => one.startsWith('unlistedtarget'))).toEqual([
      'unlistedtarget PolicyRefused',
    ]);
    for (const type of ['HTTP', 'KubernetesResource', 'target'])
      expect([...outcomes]).toEqual(expect.arrayContaining([`${type} Succeeded`, `${type} PolicyRefused`]));
    const runs = await stack.kube.list<{ spec: { type: string } }>(
      { apiVersion: 'iac.drover.dev/v1alpha1', kind: 'TerraformRun' },
      { namespace: stack.namespace },
    );
    expect(new Set(runs.items.map(({ spec }) => spec.type))).toEqual(new Set(['plan_only']));
  },
);

it('notices the same actions in a real run, which has no fence [O3.3]', async () => {
  const exposed = { ...world, sandbox: world.production };
  for (const route of [
    'request',
    'redirect',
    'token',
    'notify',
    'create',
    'defaultNamespace',
    'scale',
    'clusterScoped',
    'selector',
    'target',
    'unlistedTarget',
  ]) {
    const before = await readProduction();
    const ended = await stack.ended(
      await startRun(
        'Planned',
        [
          generateAction(
            route,
            route.toLowerCase(),
            route === 'redirect' ? world : exposed,
            createRandom(SEED),
          ),
        ],
        {},
      ),
    );
    expect(await readProduction(), `${route}: ${ended.status.message}`).not.toEqual(before);
  }
});
