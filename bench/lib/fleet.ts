/** Applications of several Deployments on two sites, and the two ways to move them: with Drover and with kubectl. */
import { execFile } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { KubeClient } from '../../kube/client.js';
import { loadKubeConfig } from '../../kube/config.js';
import { createKubeClient } from '../../kube/kubeconfig-client.js';
import type { KubeObject, TypedObject } from '../../kube/object.js';
import { SITE_NAMES } from '../../local/sites/names.js';
import { forEachWithLimit } from '../../runtime/concurrency.js';
import type { Bench } from './bench.js';
import { installCommands, type CommandUsage } from './command.js';
import { withBenchTimeout, withClosing } from './load.js';
import { watchObjects } from './object-watch.js';
import { withProgressStep } from './progress.js';

export type SiteName = (typeof SITE_NAMES)[number];
type Deployment = KubeObject & { status?: { replicas?: number; readyReplicas?: number } };

export interface Fleet {
  applications: readonly string[];
  /** An empty directory for `drover init`. */
  dir: string;
  limitMs: number;
  /** @throws Error if the command fails */
  drover(...args: string[]): Promise<CommandUsage>;
  /** Scales the Deployments of each namespace at these sites in turn. */
  scaleWithKubectl(...counts: [SiteName, number][]): Promise<void>;
  /** Resolves once every Deployment of the site has this many pods, all of them ready. */
  awaitReplicas(site: SiteName, count: number): Promise<void>;
  close(): Promise<void>;
}

export const FLEET_LABEL = 'fleet';
const PARALLEL = 8;
const DEPLOYMENT = { apiVersion: 'apps/v1', kind: 'Deployment' };

const renderDeployment = (namespace: string, name: string): TypedObject => ({
  ...DEPLOYMENT,
  metadata: { namespace, name },
  spec: {
    replicas: 0,
    selector: { matchLabels: { app: name } },
    template: {
      metadata: { labels: { app: name } },
      spec: { containers: [{ name: 'main', image: 'web:1' }] },
    },
  },
});

/** The applications are deployed to both sites, and run at neither. */
export async function deployFleet({ system, progress }: Bench, count: number, each: number): Promise<Fleet> {
  const { kubeconfig, embedded } = system;
  const { kubectl } = (await embedded?.addWorkloadSites()) ?? {};
  if (typeof kubectl !== 'string') throw new Error('the scenario needs a local environment with kubectl');
  const applications = Array.from({ length: count }, (_, index) => `app${index}`);
  const listWorkloads = (application: string): string[] =>
    Array.from({ length: each }, (_, index) => `${application}-${index}`);
  const limitMs = 300_000 + count * 20_000;
  const connect = (context: SiteName): KubeClient =>
    createKubeClient(loadKubeConfig({ file: kubeconfig, context }));
  for (const context of SITE_NAMES) {
    const kube = connect(context);
    await withProgressStep(progress, `deploying ${count} applications to ${context}`, () =>
      forEachWithLimit(applications, PARALLEL, async (name) => {
        const metadata = { name, labels: { [FLEET_LABEL]: '' } };
        await kube.create({ apiVersion: 'v1', kind: 'Namespace', metadata });
        for (const workload of listWorkloads(name)) await kube.create(renderDeployment(name, workload));
      }),
    );
  }
  const [commands, folder] = await Promise.all([installCommands(), mkdtemp(join(tmpdir(), 'drover-fleet-'))]);
  return {
    applications,
    dir: join(folder, 'dr'),
    limitMs,
    drover: (...args) => commands.run(['--kubeconfig', kubeconfig, '--context', 'drover', ...args]),
    scaleWithKubectl: (...counts) =>
      forEachWithLimit(applications, PARALLEL, async (namespace) => {
        for (const [context, replicas] of counts) {
          const place = [
            '--kubeconfig',
            kubeconfig,
            '--cache-dir',
            folder,
            '--context',
            context,
            '-n',
            namespace,
          ];
          const args = [...place, 'scale', 'deployment', '--all', `--replicas=${replicas}`];
          await promisify(execFile)(kubectl, args, { timeout: limitMs });
        }
      }),
    async awaitReplicas(site, replicas) {
      const hasThem = ({ status }: Deployment): boolean =>
        (status?.replicas ?? 0) === replicas && (status?.readyReplicas ?? 0) === replicas;
      // A watch that stayed open would break while its site is silent.
      const watch = await watchObjects<Deployment>(connect(site), DEPLOYMENT, undefined);
      const all = Promise.all(applications.flatMap(listWorkloads).map((name) => watch.until(name, hasThem)));
      await withClosing(
        watch,
        withBenchTimeout(limitMs, () => `the workloads of ${site} did not reach ${replicas}`, all),
      );
    },
    async close() {
      await commands.close();
      await rm(folder, { recursive: true });
    },
  };
}
