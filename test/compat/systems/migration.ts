import { expect } from 'vitest';
import { openSimulatedHubs } from '../../../local/hubs/control.js';
import { poll } from '../../support/poll.js';
import type { SystemScenario } from './system.js';

const MIGRATION = ['managedclustermigration/move', '-n', 'multicluster-global-hub'];
const ACCOUNTS = ['managedserviceaccounts', '-n', 'hub-b'];

/**
 * A migration that waits for its token on the target hub. It cannot wait at a later stage: an upgrade restarts the
 * simulator, which keeps its klusterlets in memory and would lose one that has started to move.
 */
export const migration: SystemScenario = {
  name: 'migration',
  upFlags: ['--hubs', 'hub-a,hub-b'],
  waitingWorkflows: ['clusterMigration'],

  async start(cli) {
    await cli.run('hubs', 'add', 'hub-a', 'cluster1');
    await cli.run('hubs', 'set', 'hub-b', 'token=never');
    const route = ['--from', 'hub-a', '--to', 'hub-b'];
    await cli.run(
      'migration',
      'run',
      'cluster1',
      ...route,
      '--name',
      'move',
      '--stage-timeout',
      '20m',
      '--yes',
    );
    await cli.waitFor('.status.phase', 'Initializing', ...MIGRATION);
    await poll(
      () => cli.read('.items[*].metadata.name', ...ACCOUNTS),
      (names) => names !== '',
    );
  },

  async finish(cli) {
    await cli.run('hubs', 'set', 'hub-b', 'token=0s');
    // A restarted simulator reconciles an account only when it changes.
    await cli.run('kubectl', 'annotate', ...ACCOUNTS, '--all', 'example.com/reconcile=now');
    await cli.run('migration', 'watch', 'move');
    expect(await cli.read('.status.phase', ...MIGRATION)).toBe('Completed');
    const { clusters, violations } = await (await openSimulatedHubs(cli.dataDir)).oracle();
    expect({ clusters, violations }).toEqual({ clusters: { cluster1: 'hub-b' }, violations: {} });
  },
};
