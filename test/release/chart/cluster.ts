/** A separate cluster without Drover, in which tests install the chart and run the commands of the manual. */
import { execFile } from 'node:child_process';
import { cp, mkdir, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { createKubeClient } from '../../../kube/kubeconfig-client.js';
import type { KubeClient } from '../../../kube/client.js';
import { loadKubeConfig } from '../../../kube/config.js';
import type { KubeObject } from '../../../kube/object.js';
import { SEAL_SECRET } from '../../../shared/records/seal-secret.js';
import { findPrograms } from '../../../local/binaries/binaries.js';
import { down, up } from '../../../local/index.js';
import { dataPaths } from '../../../local/data/paths.js';
import { openHelm } from '../../../scripts/chart/helm.js';
import type { Helm } from '../../../scripts/chart/helm.js';
import { CHART } from '../../../scripts/chart/renders.js';
import { servers } from '../../support/servers.js';

const exec = promisify(execFile);

export interface ChartCluster {
  kube: KubeClient;
  kubeconfig: string;
  helm: Helm;
  /** A folder in which `deploy/chart` is the chart of this release. */
  release: string;
  /** Runs a shell command in a folder and returns its output. Rejects if the command fails. */
  shell(line: string, cwd: string): Promise<string>;
  /** Creates a folder in which `deploy/chart` is another release of the chart. */
  otherRelease(version: string, change: (folder: string) => Promise<void>): Promise<string>;
  stop(): Promise<void>;
}

/**
 * Starts an empty cluster with a node that kwok simulates.
 *
 * @param options.name the cluster's folder. Default: `chart`
 * @param options.temporal the Temporal address for its components. Default: the test environment's
 */
export async function startChartCluster({
  name: folderName = 'chart',
  temporal = servers.temporal,
}: { name?: string; temporal?: string } = {}): Promise<ChartCluster> {
  const root = join(tmpdir(), folderName);
  const dataDir = join(root, 'cluster');
  const progress = (): void => undefined;
  const [, { kubectl, helm: found }] = await Promise.all([
    up({ dataDir, ephemeral: true, temporal, webhook: false, progress }),
    findPrograms({ names: ['kubectl', 'helm'], progress }),
  ]);
  const { kubeconfig } = dataPaths(dataDir);
  const helm = await openHelm({ home: join(root, 'helm'), kubeconfig, progress });
  const kube = createKubeClient(loadKubeConfig({ file: kubeconfig }));
  const PATH = [found, kubectl]
    .map(({ path }) => resolve(path, '..'))
    .concat(process.env.PATH ?? '')
    .join(delimiter);
  const env = {
    ...process.env,
    PATH,
    KUBECONFIG: kubeconfig,
    HELM_CACHE_HOME: join(root, 'helm'),
    HELM_CONFIG_HOME: join(root, 'helm'),
    HELM_DATA_HOME: join(root, 'helm'),
  };
  // `up` installs the user roles, and Helm does not take over objects that it did not create.
  await exec(kubectl.path, ['delete', '--ignore-not-found', '-f', 'deploy/rbac/users.yaml'], { env });
  const folder = async (name: string): Promise<string> => {
    const path = join(root, name);
    await mkdir(join(path, 'deploy'), { recursive: true });
    return path;
  };
  const release = await folder('this-release');
  for (const name of ['chart', 'crds', 'kustomize'])
    await cp(`deploy/${name}`, join(release, 'deploy', name), { recursive: true });
  return {
    kube,
    kubeconfig,
    helm,
    release,
    shell: async (line, cwd) => (await exec('sh', ['-c', line], { cwd, env, maxBuffer: 64 << 20 })).stdout,
    async otherRelease(version, change) {
      const path = await folder(version);
      const chart = join(path, 'deploy/chart');
      await cp(CHART, chart, { recursive: true });
      const file = join(chart, 'Chart.yaml');
      await writeFile(
        file,
        (await readFile(file, 'utf8')).replace(/^((?:appV|v)ersion): .*$/gm, `$1: ${version}`),
      );
      await change(chart);
      return path;
    },
    async stop() {
      await down({ dataDir, progress });
    },
  };
}

/** Reads the data of an installation's seal keyring Secret. Returns undefined if the Secret does not exist. */
export const getSealKeyringData = async (
  { kube }: Pick<ChartCluster, 'kube'>,
  namespace: string,
): Promise<Record<string, string> | undefined> =>
  (
    await kube.get<KubeObject & { data: Record<string, string> }>({
      apiVersion: 'v1',
      kind: 'Secret',
      namespace,
      name: SEAL_SECRET,
    })
  )?.data;
