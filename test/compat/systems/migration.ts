import { expect } from 'vitest';
import { openHubs } from '../../../local/hubs/control.js';
import type { SystemScenario } from './system.js';

const MIGRATION = ['managedclustermigration/move', '-n', 'multicluster-global-hub'];

/** A migration that waits for its cluster to register with the target hub. */
export const migration: SystemScenario = {
  name: 'migration',
  upFlags: ['--hubs', 'hub-a,hub-b'],
  waitingWorkflows: ['clusterMigration', 'migrationBatch'],

  async start(cli) {
    await cli.run('hubs', 'add', 'hub-a', 'cluster1');
    await cli.run('hubs', 'set', 'cluster1', 'reconnect=never');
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
    await cli.waitFor('.status.phase', 'Registering', ...MIGRATION);
  },

  async finish(cli) {
    await cli.run('hubs', 'set', 'cluster1', 'reconnect=0s');
    await cli.run('migration', 'watch', 'move');
    expect(await cli.read('.status.phase', ...MIGRATION)).toBe('Completed');
    const { clusters, violations } = await (await openHubs(cli.dataDir)).oracle();
    expect({ clusters, violations }).toEqual({ clusters: { cluster1: 'hub-b' }, violations: {} });
  },
};
