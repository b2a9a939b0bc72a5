/**
 * Tests the whole lifecycle of an installation with the commands of the manual (docs/operate/install.md,
 * docs/operate/backup.md): render, install, run, upgrade under load, back up, lose the cluster and Temporal, restore,
 * revert the old run and uninstall. Prints the duration of each step.
 */
import { mkdtemp, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { API_VERSION, LABELS } from '../../api/core/group.js';
import type { Action, DRPlanExecution } from '../../api/plan/types.js';
import type { KubeObject } from '../../kube/object.js';
import { parseKubeconfig } from '../../local/kubeconfig.js';
import { createAccount } from '../support/accounts.js';
import { startRecorder } from '../support/recorder.js';
import type { Recorder } from '../support/recorder.js';
import { startSecondTemporal } from '../support/second-temporal.js';
import type { SecondTemporal } from '../support/second-temporal.js';
import { http, poll } from '../support/stack.js';
import { startChartComponent } from './chart/components.js';
import { readManualBlocks } from '../support/manual-blocks.js';
import { startChartCluster, getSealKeyringData } from './chart/cluster.js';
import type { ChartCluster } from './chart/cluster.js';
import { logResult } from '../soak/sizes.js';

const SYSTEM = 'drover-system';
const SHOP = 'shop';
const FIRST_RUN = 'switch-1';
/** The number of runs that are active during the upgrade. Each waits for a ConfigMap that is created after it. */
const LOAD = 12;
const UPGRADED = { apiVersion: 'v1', kind: 'ConfigMap', name: 'upgraded' };

interface Installation {
  cluster: ChartCluster;
  temporal: SecondTemporal;
  components: { stop(): Promise<void> }[];
}

let recorder: Recorder;
let commands: (heading: string) => string[];
let values: string;
let archive: string;
/** The seal keys at backup time. */
let keys: Record<string, string> | undefined;
let first: Installation;
let second: Installation;
const times: [step: string, seconds: number][] = [];

beforeAll(async () => {
  recorder = await startRecorder();
  commands = await readManualBlocks('docs/operate/install.md', 'sh');
  [values = ''] = (await readManualBlocks('docs/operate/install.md', 'yaml'))('Install');
  archive = join(await mkdtemp(join(tmpdir(), 'drover-backup-')), 'drover.tar');
});
afterAll(async () => {
  for (const installation of [first, second]) await destroyInstallation(installation);
  await recorder?.close();
  for (const [step, seconds] of times) logResult(`${step.padEnd(44)} ${seconds.toFixed(1).padStart(6)} s`);
});

/** Defines a test for one step and records its duration. */
const step = (title: string, work: () => Promise<void>): void => {
  it(title, async () => {
    const began = performance.now();
    await work();
    times.push([title, (performance.now() - began) / 1000]);
  });
};

/** Starts an empty cluster and an empty Temporal server. */
async function startInstallation(name: string): Promise<Installation> {
  const temporal = await startSecondTemporal();
  const cluster = await startChartCluster({ name, temporal: temporal.address });
  await writeFile(join(cluster.release, 'drover-values.yaml'), values);
  return { cluster, temporal, components: [] };
}

/** Stops the components, the cluster and Temporal. */
async function destroyInstallation(installation: Installation | undefined): Promise<void> {
  if (installation === undefined) return;
  const { cluster, temporal, components } = installation;
  await Promise.all(components.splice(0).map((component) => component.stop()));
  await cluster.stop();
  await temporal.stop();
}

/** Starts a bridge and a worker from their Deployments, then stops the previous ones. */
async function rollOutComponents(installation: Installation): Promise<void> {
  const { cluster, temporal, components } = installation;
  const { server, ca } = parseKubeconfig(await readFile(cluster.kubeconfig, 'utf8'));
  const options = {
    kube: cluster.kube,
    namespace: SYSTEM,
    folder: cluster.release,
    server,
    ca,
    temporal: temporal.address,
    // The plans call a server on the loopback interface.
    env: { DROVER_EGRESS_ALLOW_LOOPBACK: 'true' },
  };
  const before = components.splice(0);
  components.push(await startChartComponent('bridge', options), await startChartComponent('worker', options));
  await Promise.all(before.map((component) => component.stop()));
}

/**
 * Creates the team's namespace and ServiceAccount, which a Drover backup does not include. Admission is disabled for
 * the namespace, because no real pods run in this cluster.
 */
async function createTeamNamespace({ kube }: ChartCluster): Promise<void> {
  await kube
    .create({
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name: SHOP, labels: { [LABELS.admission]: 'disabled' } },
    })
    .catch(() => undefined);
  await createAccount(kube, { namespace: SHOP, name: 'shop-dr' }, [
    {
      apiGroups: [''],
      resources: ['configmaps'],
      verbs: ['get', 'list', 'watch', 'create', 'patch', 'update', 'delete'],
    },
  ]);
}

const create = ({ kube }: ChartCluster, kind: string, name: string, spec: object) =>
  kube.create({ apiVersion: API_VERSION, kind, metadata: { namespace: SHOP, name }, spec });

async function plan(cluster: ChartCluster, name: string, actions: Action[]): Promise<void> {
  await create(cluster, 'DRWorkflow', name, { actions });
  await create(cluster, 'DRPlan', name, {
    serviceAccountName: 'shop-dr',
    stages: [{ name: 'only', workflows: [{ workflowRef: { name } }] }],
  });
}

const executionOf = ({ kube }: ChartCluster, name: string) =>
  kube.get<DRPlanExecution>({ apiVersion: API_VERSION, kind: 'DRPlanExecution', namespace: SHOP, name });
const ended = (cluster: ChartCluster, name: string) =>
  poll(
    () => executionOf(cluster, name),
    (found) => ['Succeeded', 'Failed', 'Cancelled'].includes(found?.status?.phase ?? ''),
    120_000,
  );
const drover = (cluster: ChartCluster, ...args: string[]): Promise<string> =>
  cluster.shell(`${process.execPath} bin/drover.js ${args.join(' ')} --use-current-cluster`, process.cwd());

step('renders the chart for an empty cluster', async () => {
  first = await startInstallation('deploy-first');
  const rendered = await first.cluster.helm.output(
    ['template', 'drover', 'deploy/chart', '-n', SYSTEM, '--values', 'drover-values.yaml'],
    { cwd: first.cluster.release },
  );
  expect(rendered).toContain('kind: Deployment');
});

step('installs Drover, and runs a plan', async () => {
  await createTeamNamespace(first.cluster);
  for (const line of commands('Install').slice(0, -1)) await first.cluster.shell(line, first.cluster.release);
  await rollOutComponents(first);
  const undo = { rollback: { http: { url: `${recorder.url}/first/undo` } } };
  await plan(first.cluster, 'switch', [http('call', `${recorder.url}/first/do`, undo)]);
  await create(first.cluster, 'DRPlanExecution', FIRST_RUN, { planRef: 'switch', operationType: 'Execute' });
  expect((await ended(first.cluster, FIRST_RUN))?.status).toMatchObject({ phase: 'Succeeded' });
  expect(recorder.effects('/first/do')).toBe(1);
});

step(`upgrades with ${LOAD} active runs`, async () => {
  const names = Array.from({ length: LOAD }, (_, index) => `load-${index}`);
  for (const name of names) {
    await plan(first.cluster, name, [
      http('before', `${recorder.url}/${name}/before`),
      {
        name: 'wait',
        type: 'Wait',
        timeout: '10m',
        wait: { for: UPGRADED, condition: 'has(object.metadata.uid)' },
      },
      http('after', `${recorder.url}/${name}/after`),
    ]);
    await create(first.cluster, 'DRPlanExecution', name, { planRef: name, operationType: 'Execute' });
  }
  await poll(
    () => Promise.resolve(names.filter((name) => recorder.effects(`/${name}/before`) === 1)),
    (begun) => begun.length === LOAD,
    60_000,
  );
  for (const line of commands('Upgrade')) await first.cluster.shell(line, first.cluster.release);
  await rollOutComponents(first);
  expect(names.filter((name) => recorder.effects(`/${name}/after`) > 0)).toEqual([]);
  await first.cluster.shell(`kubectl create configmap ${UPGRADED.name} -n ${SHOP}`, first.cluster.release);
  for (const name of names) {
    expect((await ended(first.cluster, name))?.status, name).toMatchObject({ phase: 'Succeeded' });
    expect(recorder.effects(`/${name}/before`), name).toBe(1);
    expect(recorder.effects(`/${name}/after`), name).toBe(1);
  }
});

step('takes a backup', async () => {
  keys = await getSealKeyringData(first.cluster, SYSTEM);
  expect(Object.keys(keys ?? {})).toHaveLength(1);
  await drover(
    first.cluster,
    'backup',
    archive,
    '--with-secrets',
    '--accept',
    `UnencryptedSecrets:${archive}`,
  );
});

step('loses the cluster and Temporal, and restores the backup into new ones', async () => {
  await destroyInstallation(first);
  second = await startInstallation('deploy-second');
  await second.cluster.shell('kubectl apply --server-side -f deploy/crds', second.cluster.release);
  await createTeamNamespace(second.cluster);
  await drover(second.cluster, 'restore', archive, '--create-namespaces', '--yes');
  expect(await getSealKeyringData(second.cluster, SYSTEM)).toEqual(keys);
  expect((await executionOf(second.cluster, FIRST_RUN))?.status).toMatchObject({ phase: 'Succeeded' });
});

step('reinstalls Drover, and reverts the old run', async () => {
  // The CRDs already exist, and Helm does not own them.
  for (const line of commands('Install').slice(0, -1))
    await second.cluster.shell(
      line.replace(/^helm install/, 'helm install --take-ownership'),
      second.cluster.release,
    );
  await rollOutComponents(second);
  await create(second.cluster, 'DRPlanExecution', 'switch-back', {
    planRef: 'switch',
    operationType: 'Revert',
    revertExecutionRef: FIRST_RUN,
  });
  const revert = await ended(second.cluster, 'switch-back');
  expect(revert?.status, revert?.status?.message).toMatchObject({ phase: 'Succeeded' });
  expect(recorder.effects('/first/undo')).toBe(1);
  // A restored execution does not run again.
  expect(recorder.of('/first/do')).toHaveLength(1);
});

step('uninstalls Drover without hanging', async () => {
  for (const line of commands('Uninstall')) await second.cluster.shell(line, second.cluster.release);
  const left = await second.cluster.kube.list<KubeObject>({ apiVersion: 'apps/v1', kind: 'Deployment' });
  expect(left.items.filter(({ metadata }) => metadata.namespace === SYSTEM)).toEqual([]);
  expect(await executionOf(second.cluster, FIRST_RUN)).toBeDefined();
});
