/**
 * Tests Terraform runs on a Helm installation, using only the chart's environment, volumes, ServiceAccounts and RBAC.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Agent, fetch } from 'undici';
import { expect, it, onTestFinished } from 'vitest';
import { jobName } from '../../../api/terraform/operation/terms.js';
import { parseKubeconfig } from '../../../local/kubeconfig.js';
import { reservePort } from '../../../scripts/test-port.js';
import { startJobKubelet } from '../../terraform/support/job-kubelet.js';
import { createWorkspaceHelpers } from '../../terraform/support/workspaces.js';
import { startChartComponent } from './components.js';
import { createServerPrerequisites, SERVER_VALUES } from './server-setup.js';
import { startChartCluster } from './cluster.js';

const SYSTEM = 'drover-system';

it('applies a run in Jobs, and authenticates the bridge and worker by their pod tokens [T2.3] [T7.2]', async () => {
  const cluster = await startChartCluster({ name: 'chart-server' });
  onTestFinished(() => cluster.stop());
  const { kube, release } = cluster;
  const install = ['install', 'drover', 'deploy/chart', '-n', SYSTEM, '--set', SERVER_VALUES];
  const { stderr } = await cluster.helm.run(install);
  for (const value of ['keysSecret', 'tlsSecret', 'store.claim'])
    expect(stderr).toContain(`server.${value} is "`);
  const serverCa = await createServerPrerequisites(cluster);
  await cluster.helm.output(install);
  await cluster.shell(
    `kubectl -n ${SYSTEM} rollout status deployment/drover-bridge deployment/drover-worker`,
    release,
  );

  const port = await reservePort();
  const url = `https://127.0.0.1:${port}`;
  const { server, ca } = parseKubeconfig(await readFile(cluster.kubeconfig, 'utf8'));
  for (const name of ['server', 'bridge', 'worker'] as const) {
    const env: Record<string, string> =
      name === 'server'
        ? { DROVER_HOST: '127.0.0.1', DROVER_PORT: String(port) }
        : { DROVER_IAC_SERVER_URL: url };
    const component = await startChartComponent(name, {
      kube,
      namespace: SYSTEM,
      folder: release,
      server,
      ca,
      env,
    });
    onTestFinished(() => component.stop());
  }
  const player = await startJobKubelet(kube, 'iac');
  onTestFinished(() => player.close());
  const iac = createWorkspaceHelpers({ kube, namespace: 'iac' });
  const run = await iac.start(
    await iac.workspace('resource "terraform_data" "thing" {}', {
      serviceAccountName: 'infra',
      executionMode: 'k8s',
      job: { image: 'drover-terraform' },
    }),
  );
  const uid = (await iac.get('TerraformRun', run))?.metadata.uid ?? '';
  await player.runPod(jobName(`${uid}-plan-1`));
  const pod = await player.runPod(jobName(`${uid}-apply`));
  expect(await iac.ended(run)).toMatchObject({ phase: 'applied', changesAdd: 1 });

  const dispatcher = new Agent({ connect: { ca: serverCa } });
  onTestFinished(() => dispatcher.destroy());
  const finish = async (token: string): Promise<number> =>
    (
      await fetch(`${url}/runs/v1/${uid}/finish`, {
        method: 'POST',
        body: '{}',
        headers: { authorization: `Bearer ${token}` },
        dispatcher,
      })
    ).status;
  const tokenOf = (name: string) => readFile(join(release, name, 'etc/drover/server/token'), 'utf8');
  expect(await finish(await tokenOf('bridge'))).toBe(200);
  expect(await finish(await tokenOf('worker'))).toBe(403);
  expect(await finish(await player.token({ metadata: { name: pod } }, 'infra'))).toBe(403);
  expect(await finish('made.up.token')).toBe(403);
});
