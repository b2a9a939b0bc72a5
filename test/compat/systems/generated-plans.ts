import { join } from 'node:path';
import { expect } from 'vitest';
import { dataPaths } from '../../../local/data/paths.js';
import { openLocalCluster } from '../../../local/open-cluster.js';
import { simClusterDir } from '../../../local/placement/records.js';
import { readState, workload } from '../../round-trip/support.js';
import type { Cli } from './cli.js';
import type { SystemScenario } from './system.js';

const SITES = ['site-a', 'site-b'] as const;
type Site = (typeof SITES)[number];
const RUNNING = { web: 2, db: 1 };
const STOPPED = { web: 0, db: 0 };

const openSite = ({ dataDir }: Cli, site: Site) =>
  openLocalCluster(dataPaths(simClusterDir(dataPaths(dataDir), site)).kubeconfig);

/** A namespace on both sites, and what `init` writes for it: plans in 0.4.0, and an application since. The StatefulSet gives them an Approval. */
function applicationOf(cli: Cli, app: string) {
  const namespace = ['-n', `${app}-dr`];
  const execution = (name: string) => [`drplanexecution/${name}`, ...namespace];
  const run = (...args: string[]) => cli.run(...args, '--yes', ...namespace);

  async function protect(): Promise<void> {
    for (const site of SITES) {
      const kube = await openSite(cli, site);
      const { web, db } = site === 'site-a' ? RUNNING : STOPPED;
      await kube.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: app } });
      await kube.create(workload('Deployment', app, 'web', web));
      await kube.create(workload('StatefulSet', app, 'db', db));
    }
    const folder = join(cli.dataDir, `plans-${app}`);
    await cli.run('init', folder, '--from-namespace', app, '--primary', 'site-a', '--standby', 'site-b');
    for (const site of SITES) await cli.run('join', site, '--from-context', site, '-f', folder, '--yes');
    await cli.run('kubectl', 'apply', '-f', folder);
    await cli.run('ready', `${app}-to-site-b`, '--now', ...namespace);
    await cli.waitFor('.status.phase', 'Ready', 'drplan', '--all', ...namespace);
  }

  async function startMove(name: string, to: Site, ...flags: string[]): Promise<void> {
    await run('run', `${app}-to-${to}`, '--name', name, ...flags);
    await cli.waitFor('.status.waitingFor', 'Approval', ...execution(name));
  }

  async function approve(name: string): Promise<void> {
    await run('approve', name);
    await cli.waitFor('.status.phase', 'Succeeded', ...execution(name));
  }

  return {
    run,
    protect,
    startMove,
    approve,
    async move(name: string, to: Site, ...flags: string[]): Promise<void> {
      await startMove(name, to, ...flags);
      await approve(name);
    },
    async expectReversed(name: string, by: string, readyPlanTo: Site): Promise<void> {
      await cli.waitFor('.status.reversedBy.name', by, ...execution(name));
      await cli.waitFor('.status.phase', 'Ready', `drplan/${app}-to-${readyPlanTo}`, ...namespace);
    },
    async expectSites(...wanted: [siteA: object, siteB: object]): Promise<void> {
      const states = SITES.map(async (site) => readState(await openSite(cli, site), app));
      expect(await Promise.all(states), app).toEqual(wanted);
    },
  };
}

const applicationsOf = (cli: Cli) => ({
  moved: applicationOf(cli, 'moved'),
  returned: applicationOf(cli, 'returned'),
  waiting: applicationOf(cli, 'waiting'),
  owing: applicationOf(cli, 'owing'),
});

/**
 * The plans of `init --from-namespace` on joined accounts: a failover in effect, one that a failback has reversed, one
 * that waits for its Approval, and an Emergency run that owes the steps at its lost site.
 */
export const generatedPlans: SystemScenario = {
  name: 'generated plan',
  since: '0.4.0',
  upFlags: ['--sites'],
  waitingWorkflows: ['drPlanExecution', 'drStage'],

  async start(cli) {
    const applications = applicationsOf(cli);
    const { moved, returned, waiting, owing } = applications;
    for (const application of Object.values(applications)) await application.protect();
    await Promise.all([
      moved.move('failover', 'site-b'),
      returned.move('failover', 'site-b').then(() => returned.move('failback', 'site-a')),
      waiting.startMove('failover', 'site-b'),
    ]);
    await returned.expectReversed('failover', 'failback', 'site-b');
    await cli.run('down', '--site', 'site-a');
    await owing.move('failover', 'site-b', '--run-mode', 'Emergency');
  },

  async finish(cli) {
    const { moved, returned, waiting, owing } = applicationsOf(cli);
    const finishes = [
      async () => {
        await moved.expectSites(STOPPED, RUNNING);
        await moved.move('failback', 'site-a');
        await moved.expectSites(RUNNING, STOPPED);
        await moved.expectReversed('failover', 'failback', 'site-b');
      },
      async () => {
        await returned.expectSites(RUNNING, STOPPED);
        await returned.move('again', 'site-b');
        await returned.expectSites(STOPPED, RUNNING);
        await returned.expectReversed('failback', 'again', 'site-a');
      },
      async () => {
        await waiting.expectSites(STOPPED, STOPPED);
        await waiting.approve('failover');
        await waiting.expectSites(STOPPED, RUNNING);
      },
      async () => {
        await owing.expectSites(RUNNING, RUNNING);
        await owing.run('continue', 'failover', '--owed', '--reason', 'site-a is back', '--watch');
        await owing.expectSites(STOPPED, RUNNING);
        await owing.move('failback', 'site-a');
        await owing.expectSites(RUNNING, STOPPED);
      },
    ];
    await Promise.all(finishes.map((finish) => finish()));
  },
};
