import { expect } from 'vitest';
import { openSimCluster } from '../../../local/placement/cluster-handle.js';
import type { Cli } from './cli.js';
import type { SystemScenario } from './system.js';

const control = (name: string): string[] => [`drplacementcontrol/${name}`, '-n', 'retail'];
/** The example file of each application. VolSync protects `files`. */
const applicationsOf = (version: string): Record<string, string> =>
  version === '0.1.0' ? { shop: '10-shop.yaml' } : { shop: '10-shop.yaml', files: '40-volsync.yaml' };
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

  async start(cli, version) {
    const applications = applicationsOf(version);
    await speedUpStorage(cli);
    for (const file of ['00-policy.yaml', ...Object.values(applications)])
      await cli.applyExample(`placement/${file}`);
    for (const name of Object.keys(applications))
      await cli.waitFor(condition('Protected'), 'True', ...control(name));
    await (await openSimCluster(cli.dataDir, 'east')).kill();
    for (const name of Object.keys(applications)) {
      await cli.run('placement', 'failover', name, 'west', '-n', 'retail', '--watch', '--yes');
      expect(await cli.read(condition('PeerReady'), ...control(name))).toBe('False');
    }
  },

  async finish(cli, version) {
    await speedUpStorage(cli);
    for (const name of Object.keys(applicationsOf(version))) {
      await cli.run('placement', 'watch', name, '-n', 'retail', '--until', 'Completed');
      expect(await cli.read('.status.phase', ...control(name))).toBe('FailedOver');
      expect(await cli.read(condition('PeerReady'), ...control(name))).toBe('True');
    }
    expect(
      await cli.read('.status.decisions[*].clusterName', 'placementdecision/shop-decision-1', '-n', 'retail'),
    ).toBe('west');
  },
};
