import { expect } from 'vitest';
import { openSimCluster, type SimClusterName } from '../../../local/placement/cluster-handle.js';
import { SIM_KINDS } from '../../../local/placement/kinds.js';
import { poll } from '../../support/poll.js';
import type { Cli } from './cli.js';
import { protectSample, speedUpStorage } from './placement.js';
import type { SystemScenario } from './system.js';

const NAMESPACE = 'incomplete';
const IN_NAMESPACE = ['-n', NAMESPACE];

const waitForReason = (cli: Cli, type: string, reason: string): Promise<void> =>
  cli.waitFor(
    `.status.conditions[?(@.type=="${type}")].reason`,
    reason,
    'drplacementcontrol/app',
    ...IN_NAMESPACE,
  );
const failOver = (cli: Cli, to: SimClusterName, ...flags: string[]): Promise<string> =>
  cli.run('placement', 'failover', 'app', to, ...flags, '--yes', ...IN_NAMESPACE);

async function hasWorkload({ dataDir }: Cli, cluster: SimClusterName): Promise<boolean> {
  const { kube } = await openSimCluster(dataDir, cluster);
  return (await kube.get({ ...SIM_KINDS.deployment, namespace: NAMESPACE, name: 'app' })) !== undefined;
}

/** A failover to an incomplete copy, which keeps the only whole one until a user accepts the loss (P29.3). */
export const placementLoss: SystemScenario = {
  name: 'failover to an incomplete copy',
  since: '0.4.0',
  upFlags: ['--placement'],
  waitingWorkflows: ['drPlacement'],

  async start(cli) {
    const [east, west] = [
      await openSimCluster(cli.dataDir, 'east'),
      await openSimCluster(cli.dataDir, 'west'),
    ];
    await speedUpStorage(cli);
    await cli.applyExample('placement/00-policy.yaml');
    await protectSample(cli, NAMESPACE);
    await east.updateSettings({ resyncDelay: 3_600_000 });
    await west.updateSettings({ timeScale: 10 });
    await failOver(cli, 'west', '--watch', '--until', 'Completed');
    await waitForReason(cli, 'CopyAtRisk', 'Incomplete');
    await west.updateSettings({ viewDead: true });
    // Since 0.5.0, a watch of this failover exits with 1.
    await failOver(cli, 'east');
    await cli.waitFor('.status.progression', 'Cleaning Up', 'drplacementcontrol/app', ...IN_NAMESPACE);
    await west.updateSettings({ viewDead: false });
    await waitForReason(cli, 'Stuck', 'SourceStillPrimary');
  },

  async finish(cli) {
    await speedUpStorage(cli);
    await waitForReason(cli, 'Stuck', 'SourceStillPrimary');
    expect(await hasWorkload(cli, 'west')).toBe(true);
    await failOver(cli, 'east', '--accept-loss');
    await poll(async () => !(await hasWorkload(cli, 'west')));
    await cli.waitFor('.status.progression', 'Completed', 'drplacementcontrol/app', ...IN_NAMESPACE);
    expect(await hasWorkload(cli, 'east')).toBe(true);
    expect(
      await cli.read('.status.decisions[*].clusterName', 'placementdecision/app-decision-1', ...IN_NAMESPACE),
    ).toBe('east');
  },
};
