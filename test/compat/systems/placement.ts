import { expect } from 'vitest';
import { openSimCluster } from '../../../local/placement/cluster-handle.js';
import { sampleApplication, sampleProtection } from '../../../local/placement/sample.js';
import type { Cli } from './cli.js';
import type { SystemScenario } from './system.js';

const control = (name: string): string[] => [`drplacementcontrol/${name}`, '-n', 'retail'];
/** The example file of each application. VolSync protects `files`. */
const applicationsOf = (version: string): Record<string, string> =>
  version === '0.1.0' ? { shop: '10-shop.yaml' } : { shop: '10-shop.yaml', files: '40-volsync.yaml' };
const condition = (type: string): string => `.status.conditions[?(@.type=="${type}")].status`;
const CURRENT_STEP = '.status.conditions[?(@.type=="Progressing")].reason';

/** Speeds up the simulated storage so that one minute lasts three seconds, and ends any hold. */
export async function speedUpStorage({ dataDir }: Cli): Promise<void> {
  for (const name of ['east', 'west'] as const)
    await (
      await openSimCluster(dataDir, name)
    ).updateSettings({ timeScale: 1 / 20, applyDelay: 0, viewDead: false });
}

/** The settings of west that hold a failover at a step, in the order in which they are applied. */
const HOLDS = { F5: { applyDelay: 3_600_000 }, F1: { viewDead: true } };
const namespaceAt = (step: string): string => `at-${step.toLowerCase()}`;
const heldAt = (step: string): string[] => ['drplacementcontrol/app', '-n', namespaceAt(step)];

export async function protectSample(cli: Cli, namespace: string): Promise<void> {
  await cli.apply(
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } },
    sampleApplication(namespace),
    ...sampleProtection({ namespace, name: 'app' }),
  );
  for (const type of ['Protected', 'PeerReady'])
    await cli.waitFor(condition(type), 'True', 'drplacementcontrol/app', '-n', namespace);
}

async function holdFailovers(cli: Cli): Promise<void> {
  const patch = JSON.stringify({ spec: { action: 'Failover', failoverCluster: 'west' } });
  for (const [step, settings] of Object.entries(HOLDS)) {
    await (await openSimCluster(cli.dataDir, 'west')).updateSettings(settings);
    await cli.run('kubectl', 'patch', ...heldAt(step), '--type', 'merge', '-p', patch);
    await cli.waitFor(CURRENT_STEP, step, ...heldAt(step));
  }
}

/** Failovers that are waiting for their target, or to clean up their lost primary cluster. */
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
    await Promise.all(Object.keys(HOLDS).map((step) => protectSample(cli, namespaceAt(step))));
    await (await openSimCluster(cli.dataDir, 'east')).kill();
    for (const name of Object.keys(applications)) {
      await cli.run('placement', 'failover', name, 'west', '-n', 'retail', '--watch', '--yes');
      expect(await cli.read(condition('PeerReady'), ...control(name))).toBe('False');
    }
    // This is step F8.
    await cli.waitFor(CURRENT_STEP, 'WaitingForOldHome', ...control('shop'));
    await holdFailovers(cli);
  },

  async finish(cli, version) {
    await speedUpStorage(cli);
    for (const name of Object.keys(applicationsOf(version))) {
      await cli.run('placement', 'watch', name, '-n', 'retail', '--until', 'Completed');
      expect(await cli.read('.status.phase', ...control(name))).toBe('FailedOver');
      expect(await cli.read(condition('PeerReady'), ...control(name))).toBe('True');
    }
    for (const step of Object.keys(HOLDS)) {
      const inNamespace = ['-n', namespaceAt(step)];
      await cli.run('placement', 'watch', 'app', ...inNamespace, '--until', 'Completed');
      expect(
        await cli.read(
          '.status.decisions[*].clusterName',
          'placementdecision/app-decision-1',
          ...inNamespace,
        ),
      ).toBe('west');
    }
    expect(
      await cli.read('.status.decisions[*].clusterName', 'placementdecision/shop-decision-1', '-n', 'retail'),
    ).toBe('west');
  },
};
