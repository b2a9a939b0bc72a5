/**
 * Builds both Dockerfiles on stand-in base images, and runs the chart's pods from the results. docs/dev/releasing.md lists what
 * the stand-ins cannot show.
 */
import { randomBytes } from 'node:crypto';
import { mkdtemp, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { parseKubeconfig } from '../../local/kubeconfig.js';
import { reservePort } from '../../scripts/test-port.js';
import { packageVersion } from '../../runtime/package-version.js';
import { HELM_INSTALL_TIMEOUT_MS } from '../../scripts/chart/helm.js';
import { startChartComponent } from './chart/components.js';
import { createExampleTenants, startChartOperator } from './chart/oceanbase-setup.js';
import { createServerPrerequisites, SERVER_VALUES } from './chart/server-setup.js';
import { startChartCluster } from './chart/cluster.js';
import type { ChartCluster } from './chart/cluster.js';
import { expectConsolePages } from '../local/console-pages.js';
import { createWorkspaceHelpers } from '../terraform/support/workspaces.js';
import { openBuildah, terminatePod } from '../support/image/buildah.js';
import type { Container } from '../support/image/buildah.js';
import { ensureImages, findImageEngine } from '../support/image/images.js';

const SYSTEM = 'drover-system';
const NODE = '/nodejs/bin/node';
type Component = 'server' | 'bridge' | 'worker';

const cleanups: (() => Promise<void>)[] = [];
const running = new Map<Component, Awaited<ReturnType<typeof startChartComponent>>>();
let drover: Container;
let terraform: Container;
let site: ChartCluster;
let serverPort: number;
let consoleUrl: string;

async function installChart(): Promise<void> {
  await createServerPrerequisites(site);
  await site.kube.create({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'drover-console-session', namespace: SYSTEM },
    stringData: { key: randomBytes(32).toString('base64') },
  });
  const values = `${SERVER_VALUES},oceanbase.enabled=true,console.enabled=true,console.url=${consoleUrl},webhook.enabled=false,planNamespaces[1].name=default,planNamespaces[1].serviceAccounts={drover-hello}`;
  await site.helm.output(['install', 'drover', 'deploy/chart', '-n', SYSTEM, '--set', values]);
  await site.shell(
    `kubectl -n ${SYSTEM} rollout status deployment/drover-bridge deployment/drover-worker`,
    site.release,
  );
}

async function start(
  name: Component,
  { launch }: Container,
  more: Record<string, string> = {},
): Promise<void> {
  const { server, ca } = parseKubeconfig(await readFile(site.kubeconfig, 'utf8'));
  const addresses: Record<string, string> =
    name === 'server'
      ? { DROVER_HOST: '127.0.0.1', DROVER_PORT: String(serverPort) }
      : { DROVER_IAC_SERVER_URL: `https://127.0.0.1:${serverPort}` };
  const env = { ...addresses, ...more };
  const program = await startChartComponent(name, {
    kube: site.kube,
    namespace: SYSTEM,
    folder: site.release,
    server,
    ca,
    env,
    launch,
  });
  cleanups.push(() => terminatePod(program.record));
  running.set(name, program);
}

beforeAll(async () => {
  const folder = await mkdtemp(join(tmpdir(), 'image-'));
  const buildah = await openBuildah(join(folder, 'store'));
  cleanups.push(() => buildah.close());
  const images = await ensureImages();
  drover = await buildah.createContainer(images.drover);
  terraform = await buildah.createContainer(images.terraform);
  site = await startChartCluster({ name: 'image-cluster' });
  cleanups.push(() => site.stop());
  consoleUrl = `http://127.0.0.1:${await reservePort()}`;
  await installChart();
  serverPort = await reservePort();
  for (const name of ['server', 'bridge', 'worker'] as const) await start(name, drover);
}, HELM_INSTALL_TIMEOUT_MS);
afterAll(async () => {
  for (const cleanup of cleanups.reverse()) await cleanup();
});

it('both images run as user 1000, who cannot change the application', async () => {
  const script = `try { fs.accessSync('/app/dist', fs.constants.W_OK) } catch (e) { console.log(process.getuid(), process.getgid(), e.code) }`;
  for (const container of [drover, terraform]) {
    expect(container.config.User).toBe('1000:1000');
    expect(await container.exec([NODE, '-e', script])).toBe('1000 1000 EACCES\n');
  }
  expect(drover.config.Labels).toMatchObject({ 'org.opencontainers.image.version': packageVersion() });
});

it('the state server, the bridge and the worker pass the health check of docker-compose.yml', async () => {
  const check = (port: number) =>
    drover.exec([NODE, '/app/deploy/healthcheck.js'], { DROVER_HEALTH_PORT: String(port) });
  expect([...running.keys()]).toEqual(['server', 'bridge', 'worker']);
  for (const { healthPort } of running.values()) await check(healthPort);
  await expect(check(await reservePort())).rejects.toThrow('exit status 1');
});

it('a plan runs', async () => {
  const kubectl = (args: string): Promise<string> => site.shell(`kubectl ${args}`, site.release);
  await kubectl('apply -f deploy/chart/quickstart/plan.yaml -f deploy/chart/quickstart/execution.yaml');
  await kubectl("wait drplanexecution/hello-1 --for=jsonpath='{.status.phase}'=Succeeded --timeout 120s");
  expect(await kubectl("get configmap hello -o jsonpath='{.data.by}'")).toBe('hello');
});

it("the console serves its built pages with the chart's settings, and its ServiceAccount can read nothing [O10.1]", async () => {
  const { server, ca } = parseKubeconfig(await readFile(site.kubeconfig, 'utf8'));
  const { hostname, port } = new URL(server);
  const { record } = await startChartComponent('console', {
    kube: site.kube,
    namespace: SYSTEM,
    folder: site.release,
    server,
    ca,
    launch: drover.launch,
    env: {
      KUBERNETES_SERVICE_HOST: hostname,
      KUBERNETES_SERVICE_PORT: port,
      DROVER_CONSOLE_HOST: '127.0.0.1',
      DROVER_CONSOLE_PORT: new URL(consoleUrl).port,
    },
  });
  cleanups.push(() => terminatePod(record));
  await expectConsolePages(consoleUrl);
  const asConsole = `--as system:serviceaccount:${SYSTEM}:drover-console`;
  for (const resource of ['drplans', 'terraformruns', 'secrets', 'configmaps', 'events'])
    expect(
      await site.shell(`kubectl get ${resource} -n ${SYSTEM} ${asConsole} 2>&1 || true`, site.release),
    ).toContain('Forbidden');
});

it(
  'the OceanBase operator creates clusters and tenants, and its simulator is not in the image',
  { timeout: 600_000 },
  async () => {
    await startChartOperator(site, { namespace: SYSTEM, launch: drover.launch, terminate: terminatePod });
    expect(await createExampleTenants(site)).toEqual(['PRIMARY', 'STANDBY']);
    expect(await drover.exec([NODE, '-p', "fs.readdirSync('/app/dist/programs').join()"])).not.toContain(
      'simulator',
    );
  },
);

it('the worker receives SIGTERM through tini', async () => {
  await terminatePod(running.get('worker')!.record);
  expect(await readFile(join(site.release, 'worker', 'worker.log'), 'utf8')).toContain('"signal":"SIGTERM"');
});

it('a worker from the Terraform image has git and a shell, and applies a configuration', async () => {
  expect(await terraform.exec(['git', '--version'])).toContain('git version');
  await start('worker', terraform, { DROVER_IAC_LOCAL_EXECUTION: 'true', DROVER_IAC_WORK_DIR: '/tmp/work' });
  const iac = createWorkspaceHelpers({ kube: site.kube, namespace: 'iac' });
  const configuration =
    'resource "terraform_data" "user" {\n provisioner "local-exec" { command = "id -u > /tmp/uid" }\n}';
  const run = await iac.start(
    await iac.workspace(configuration, {
      engine: (await findImageEngine()).name,
      serviceAccountName: 'infra',
      executionMode: 'local',
    }),
  );
  expect(await iac.ended(run)).toMatchObject({ phase: 'applied', changesAdd: 1 });
  expect(await readFile(join(site.release, 'worker', 'tmp', 'uid'), 'utf8')).toBe('1000\n');
});
