import { expect } from 'vitest';
import { openSimCluster } from '../../../local/placement/cluster-handle.js';
import type { Cli } from './cli.js';
import type { SystemScenario } from './system.js';

const SHOP = ['drplacementcontrol/shop', '-n', 'retail'];
const condition = (type: string): string => `.status.conditions[?(@.type=="${type}")].status`;

/** Speeds up the simulated storage so that one minute lasts three seconds. */
async function speedUpStorage({ dataDir }: Cli): Promise<void> {
  for (const name of ['east', 'west'] as const)
    await (await openSimCluster(dataDir, name)).updateSettings({ timeScale: 1 / 20 });
}

/** A failover that is waiting to clean up its lost primary cluster. */
export const placement: SystemScenario = {
  name: 'placement',
  upFlags: ['--placement'],
  waitingWorkflows: ['drPlacement', 'drCluster'],

  async start(cli) {
    await speedUpStorage(cli);
    await cli.applyExample('placement/00-policy.yaml');
    await cli.applyExample('placement/10-shop.yaml');
    await cli.waitFor(condition('Protected'), 'True', ...SHOP);
    await (await openSimCluster(cli.dataDir, 'east')).kill();
    await cli.run('placement', 'failover', 'shop', 'west', '-n', 'retail', '--watch', '--yes');
    expect(await cli.read(condition('PeerReady'), ...SHOP)).toBe('False');
  },

  async finish(cli) {
    await speedUpStorage(cli);
    await cli.run('placement', 'watch', 'shop', '-n', 'retail', '--until', 'Completed');
    expect(await cli.read('.status.phase', ...SHOP)).toBe('FailedOver');
    expect(await cli.read(condition('PeerReady'), ...SHOP)).toBe('True');
    expect(
      await cli.read('.status.decisions[*].clusterName', 'placementdecision/shop-decision-1', '-n', 'retail'),
    ).toBe('west');
  },
};
