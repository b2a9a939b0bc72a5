import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Operator } from '../../api/task-flow/operator.js';
import cache, { Cache } from '../../examples/cache-operator/operator.js';
import { oceanbaseOperator } from '../../local/operator.js';
import type { LocalOperator } from '../../local/options.js';
import type { ProcessName } from '../../local/data/state.js';
import { OBCluster, OBParameter } from '../../components/task-flow/oceanbase/kinds/cluster.js';
import oceanbase from '../../components/task-flow/oceanbase/operator.js';
import {
  createCluster,
  injectDatabaseFault,
  tenantSpec,
  topologyOf,
} from '../../scripts/task-flow/oceanbase.js';
import { OperatorTestNamespace } from '../../scripts/task-flow/test-namespace.js';
import { cacheOperator, startOperatorTestEnvironment } from '../../scripts/task-flow/test-environment.js';
import type { OperatorTestEnvironment } from '../../scripts/task-flow/test-environment.js';
import type { Bench, Scenario } from '../lib/bench.js';
import { costFigure, type Figure } from '../lib/figures.js';
import { readProcessUsage } from '../lib/processes.js';
import { withProgressStep } from '../lib/progress.js';
import { median, sum } from '../lib/statistics.js';
import { connectTemporal } from '../lib/system.js';
import { OBTenant } from '../../components/task-flow/oceanbase/kinds/tenant.js';

const SETTLE_MS = 5000;
const IDLE_MINUTES = 2;

export const flowScenario: Scenario = {
  name: 'flow',
  summary: 'task-flow operators, on their own control plane and Temporal',
  sizes: {
    caches: { value: 500, meaning: 'cache clusters of three members' },
    seconds: { value: 60, meaning: 'seconds to measure while idle' },
  },
  async run(bench) {
    const local = await oceanbaseOperator();
    return [
      ...(await withProgressStep(bench.progress, 'bootstrapping OceanBase', () =>
        withTestEnvironment(oceanbase, local, measureOceanBase),
      )),
      ...(await withProgressStep(bench.progress, 'creating caches', () =>
        withTestEnvironment(cache, cacheOperator(), (space) => measureCaches(space, bench)),
      )),
    ];
  },
};

export const flowHourScenario: Scenario = {
  name: 'flow-hour',
  summary: "an hour of flows on a few objects: the length of histories, and the worker's memory",
  sizes: {
    flows: { value: 1000, meaning: 'flows, spread evenly over the duration' },
    minutes: { value: 60, meaning: 'total duration' },
  },
  once: true,
  run: (bench) =>
    withProgressStep(bench.progress, 'growing and shrinking', () =>
      withTestEnvironment(cache, cacheOperator(), (space) => measureHour(space, bench)),
    ),
};

async function withTestEnvironment(
  operator: Operator,
  local: LocalOperator,
  measure: (space: OperatorTestNamespace) => Promise<Figure[]>,
): Promise<Figure[]> {
  const dataDir = await mkdtemp(join(tmpdir(), 'drover-bench-flow-'));
  const environment = await startOperatorTestEnvironment(operator, { dataDir, operator: local });
  try {
    return await measure(await OperatorTestNamespace.open(environment));
  } finally {
    await environment.close();
    await rm(dataDir, { recursive: true, force: true });
  }
}

/** Measures the wall-clock seconds of `work`, and the CPU seconds of the operator and of Temporal. */
async function costOf(
  environment: OperatorTestEnvironment,
  work: () => Promise<unknown>,
): Promise<{ wall: number; operator: number; temporal: number }> {
  const cpu = async (...names: ProcessName[]): Promise<number> =>
    sum(
      await Promise.all(
        names.map(async (name) => (await readProcessUsage(await environment.pidOf(name)))?.cpuSeconds ?? NaN),
      ),
    );
  const read = async () => ({
    wall: Date.now() / 1000,
    operator: await cpu('operatorBridge', 'operatorWorker'),
    temporal: await cpu('temporal'),
  });
  const before = await read();
  await work();
  const after = await read();
  return {
    wall: after.wall - before.wall,
    operator: after.operator - before.operator,
    temporal: after.temporal - before.temporal,
  };
}

async function measureOceanBase(space: OperatorTestNamespace): Promise<Figure[]> {
  const { environment } = space;
  const checks = await costOf(environment, async () => {
    await createCluster(space, 'db', { replicas: [1, 1, 1] });
    await space.until(OBCluster, 'db', ({ status }) => (status?.operationContext?.idx ?? 0) > 2);
  });
  const rest = await costOf(environment, () => space.ready(OBCluster, 'db'));
  for (const { metadata } of await space.list(OBParameter)) await space.ready(OBParameter, metadata.name);
  const requestedAt = Date.now();
  await space.patch(OBCluster, 'db', { spec: { parameters: [{ name: 'datafile_next', value: '7G' }] } });
  await space.until(OBParameter, 'db-1-datafile-next', ({ spec }) => spec.parameter.value === '7G');
  const firstTask = Date.now() - requestedAt;
  await space.ready(OBParameter, 'db-1-datafile-next');
  return [
    costFigure('bootstrap of 3 zones', checks.wall + rest.wall, 's'),
    costFigure('bootstrap, the check Jobs', checks.wall, 's'),
    costFigure('bootstrap, operator', checks.operator + rest.operator, 'CPU s'),
    costFigure('bootstrap, Temporal', checks.temporal + rest.temporal, 'CPU s'),
    costFigure('wake to the first effect', firstTask, 'ms'),
    costFigure('change of a parameter', Date.now() - requestedAt, 'ms'),
    costFigure(
      'statements of an idle cluster with two tenants, per minute',
      await countIdleStatements(space),
      'requests',
    ),
    costFigure('a bootstrap beside a database that hangs', await slowdownByDeadPeer(space), 'times'),
  ];
}

async function countIdleStatements(space: OperatorTestNamespace): Promise<number> {
  const { simulator } = space.environment;
  for (const name of ['a', 'b']) await space.create(OBTenant, name, { spec: tenantSpec(name, 'db') });
  for (const name of ['a', 'b']) await space.ready(OBTenant, name);
  await sleep(SETTLE_MS);
  // This fault changes nothing that matters, and counts what it matches.
  const { id } = await simulator.addFault({ mode: 'slow', ms: 1 });
  await sleep(IDLE_MINUTES * 60_000);
  const hits = (await simulator.faults()).find((fault) => fault.id === id)?.hits ?? NaN;
  await simulator.clear(id);
  return hits / IDLE_MINUTES;
}

async function slowdownByDeadPeer(space: OperatorTestNamespace): Promise<number> {
  const bootstrap = (name: string) =>
    costOf(space.environment, async () => {
      await createCluster(space, name);
      await space.ready(OBCluster, name);
      for (const { metadata, spec } of await space.list(OBParameter))
        if (spec.clusterName === name) await space.ready(OBParameter, metadata.name);
    });
  const alone = await bootstrap('alone');
  const hang = await injectDatabaseFault(space, { mode: 'hold-before', cluster: 'db' });
  await space.patch(OBCluster, 'db', { spec: { topology: topologyOf(2, 2, 2) } });
  await hang.hit();
  return (await bootstrap('beside')).wall / alone.wall;
}

async function measureCaches(space: OperatorTestNamespace, bench: Bench): Promise<Figure[]> {
  const { environment } = space;
  const names = Array.from({ length: bench.size('caches') }, (_, index) => `c${index}`);
  let writes = 0;
  environment.caches.get(Cache.kind)?.onChange((change) => {
    if (
      change.kind === 'set' &&
      JSON.stringify(change.previous?.status) !== JSON.stringify(change.object.status)
    )
      writes += 1;
  });
  const created = await costOf(environment, async () => {
    for (const name of names) await space.create(Cache, name, { spec: { replicas: 3, image: 'cache' } });
    for (const name of names) await space.ready(Cache, name);
  });
  await sleep(SETTLE_MS);
  const events = sum(await historyLengths(environment));
  const idle = await costOf(environment, () => sleep(bench.size('seconds') * 1000));
  const written = writes;
  await environment.kill('operatorBridge', 'operatorWorker');
  await environment.restartDead();
  await sleep(SETTLE_MS);
  return [
    costFigure('all caches running', created.wall, 's'),
    costFigure('a cache, operator', created.operator / names.length, 'CPU s'),
    costFigure(
      'a cache, operator and Temporal',
      (created.operator + created.temporal) / names.length,
      'CPU s',
    ),
    costFigure('a cache, status writes', written / names.length, 'requests'),
    costFigure('at rest, operator', (100 * idle.operator) / idle.wall, 'CPU %'),
    costFigure('a restart, status writes', writes - written, 'requests'),
    costFigure('rest and restart, new events', sum(await historyLengths(environment)) - events, 'events'),
  ];
}

/** Returns the event count of every workflow run in Temporal. */
async function historyLengths({ endpoints }: OperatorTestEnvironment): Promise<number[]> {
  const { client } = await connectTemporal(endpoints);
  const lengths: number[] = [];
  for await (const { workflowId, runId } of client.workflow.list())
    lengths.push((await client.workflow.getHandle(workflowId, runId).describe()).historyLength);
  await client.connection.close();
  return lengths;
}

async function measureHour(space: OperatorTestNamespace, bench: Bench): Promise<Figure[]> {
  const names = ['a', 'b', 'c', 'd', 'e'];
  for (const name of names) await space.create(Cache, name, { spec: { replicas: 1, image: 'cache' } });
  const [flows, began] = [bench.size('flows'), Date.now()];
  const memory: number[] = [];
  for (let index = 0; index < flows; index += 1) {
    await sleep(Math.max(0, began + (index / flows) * bench.size('minutes') * 60_000 - Date.now()));
    const name = names[index % names.length] ?? '';
    const { spec } = await space.ready(Cache, name);
    await space.patch(Cache, name, { spec: { replicas: spec.replicas === 1 ? 2 : 1 } });
    memory.push((await readProcessUsage(await space.environment.pidOf('operatorWorker')))?.rssMiB ?? NaN);
  }
  const quarter = (n: number): number => median(memory.slice((flows * (n - 1)) / 4, (flows * n) / 4));
  return [
    costFigure('longest history', Math.max(...(await historyLengths(space.environment))), 'events'),
    ...[1, 2, 3, 4].map((n) => costFigure(`worker, quarter ${n}`, quarter(n), 'MiB')),
    costFigure('worker, last quarter to second', quarter(4) / quarter(2), 'times'),
  ];
}
