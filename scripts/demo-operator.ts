/** `npm run demo:operator`: OceanBase's operators against a simulated database, killed in the middle of everything they do. */
import { deepStrictEqual } from 'node:assert';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pc from 'picocolors';
import { API_VERSION } from '../api/core/group.js';
import { Pod } from '../api/task-flow/built-in.js';
import { resourceType } from '../api/task-flow/kind.js';
import { readObjects } from '../local/apply.js';
import { nodeProgram } from '../local/node-program.js';
import { oceanbaseOperator } from '../local/operator.js';
import { OBCluster, OBServer } from '../operators/oceanbase/kinds/cluster.js';
import { OBTenant, OBTenantOperation } from '../operators/oceanbase/kinds/tenant.js';
import oceanbase from '../operators/oceanbase/operator.js';
import { packageRoot } from '../runtime/package-root.js';
import { eventually } from './task-flow/eventually.js';
import { ended, inject, poolsOf, repeatsIn, rolesOf, topologyOf } from './task-flow/oceanbase.js';
import { Space } from './task-flow/space.js';
import { openStand } from './task-flow/stand.js';

const Execution = resourceType<{ status?: { phase?: string; message?: string } }>(
  API_VERSION,
  'DRPlanExecution',
);
const root = packageRoot();
const begun = Date.now();
const say = (text: string): void =>
  console.log(`${pc.dim(`${Math.round((Date.now() - begun) / 1000)} s`.padStart(6))}  ${text}`);

/** Does some work, and kills the operator when a statement has taken effect and its answer is still on the way. */
async function scene(
  space: Space,
  title: string,
  statement: string,
  work: () => Promise<unknown>,
): Promise<void> {
  const { stand } = space;
  say(pc.bold(title));
  const before = (await stand.simulator.log()).length;
  const hold = await inject(space, { mode: 'hold-after', statement });
  const strike = async (): Promise<void> => {
    await hold.hit();
    await stand.kill('operatorWorker', 'operatorBridge');
    say(pc.red(`  kill -9 of worker and bridge: "${statement}" is done, and they never hear of it`));
    await hold.clear();
    await stand.revive();
  };
  await Promise.all([work(), strike()]);
  const statements = (await stand.simulator.log()).slice(before).map((entry) => entry.statement);
  deepStrictEqual(await repeatsIn(space), []);
  say(`  ${pc.green('✔')} the database's log, without a repeat: ${[...new Set(statements)].join(', ')}`);
}

async function runPlan(space: Space, name: string, spec: object, roles: string[]): Promise<void> {
  await space.create(Execution, name, { spec: { planRef: 'move-database', ...spec } });
  const { phase, message } = await eventually(name, async () =>
    [(await space.get(Execution, name))?.status].find((status) =>
      ['Succeeded', 'Failed'].includes(status?.phase ?? ''),
    ),
  );
  deepStrictEqual(phase, 'Succeeded', message);
  deepStrictEqual(await rolesOf(space, ['shop_east', 'shop_west']), roles);
  say(`  ${pc.green('✔')} ${name}: east and west are ${roles.join(' and ')}`);
}

async function play(space: Space): Promise<void> {
  const objects = await readObjects(join(root, 'examples', 'oceanbase'));
  const apply = async (...names: string[]): Promise<void> => {
    for (const object of objects.filter(({ metadata }) => names.includes(metadata.name)))
      await space.create(resourceType(object.apiVersion, object.kind), object.metadata.name, object);
  };
  await scene(
    space,
    'Bootstrap three zones in the east and one in the west, and create a tenant',
    'bootstrap',
    async () => {
      await apply('root', 'east', 'west', 'shop-east', 'move-database');
      await space.ready(OBTenant, 'shop-east');
    },
  );
  await scene(space, 'Add a zone', 'add zone', async () => {
    await space.patch(OBCluster, 'east', { spec: { topology: topologyOf(1, 1, 1, 1) } });
    await space.ready(OBCluster, 'east');
  });
  await scene(space, 'Lose the Pod of a server', 'add server', async () => {
    const name = (await space.list(OBServer))[0]?.metadata.name ?? '';
    await space.remove(Pod, name);
    await space.gone(OBServer, name);
  });
  await scene(space, 'Grow the tenant', 'alter pool', async () => {
    await space.patch(OBTenant, 'shop-east', { spec: { pools: poolsOf(2) } });
    await space.ready(OBTenant, 'shop-east');
  });
  await scene(space, 'Create its standby in the west', 'create tenant', async () => {
    await apply('shop-west');
    await space.ready(OBTenant, 'shop-west');
  });
  await scene(space, 'Switch over', 'switchover to standby', async () => {
    await space.create(OBTenantOperation, 'westward', {
      spec: { type: 'SWITCHOVER', switchover: { primaryTenant: 'shop-east', standbyTenant: 'shop-west' } },
    });
    deepStrictEqual(await ended(space, 'westward'), ['STARTING', 'RUNNING', 'SUCCESSFUL']);
  });
  say(pc.bold('A DR plan drains the shop and switches back; then it is reverted'));
  const params = [
    { name: 'from', value: 'shop-west' },
    { name: 'to', value: 'shop-east' },
  ];
  await runPlan(space, 'eastward', { operationType: 'Execute', params }, ['PRIMARY', 'STANDBY']);
  await runPlan(space, 'revert', { operationType: 'Revert', revertExecutionRef: 'eastward' }, [
    'STANDBY',
    'PRIMARY',
  ]);
  deepStrictEqual(await space.stand.simulator.violations(), []);
  say('There were never two primaries.');
}

say('Kubernetes and Temporal are real. The database and the kubelet are simulated.');
const dataDir = await mkdtemp(join(tmpdir(), 'drover-demo-'));
const interrupt = new AbortController();
const interrupted = new Promise((resolve) => process.once('SIGINT', resolve).once('SIGTERM', resolve)).then(
  () => interrupt.abort(),
);
const stand = await openStand(oceanbase, {
  dataDir,
  signal: interrupt.signal,
  crdDir: join(root, 'deploy', 'crds'),
  bridge: nodeProgram('crd-bridge', join(root, 'dist', 'programs', 'crd-bridge.js')),
  worker: nodeProgram('worker', join(root, 'dist', 'programs', 'worker.js')),
  operator: await oceanbaseOperator(),
});
try {
  say(`Web UI: ${stand.endpoints.temporalUi ?? ''}    drover flow get -n shop --data-dir ${dataDir}`);
  await Promise.race([Space.open(stand, { name: 'shop' }).then(play), interrupted]);
} finally {
  await stand.close();
  await rm(dataDir, { recursive: true, force: true });
}
process.exit(interrupt.signal.aborted ? 130 : 0);
