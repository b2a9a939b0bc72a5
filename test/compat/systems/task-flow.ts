import { expect } from 'vitest';
import type { SystemScenario } from './system.js';

const size = { size: '50Gi' };
const CLUSTER = {
  apiVersion: 'oceanbase.oceanbase.com/v1alpha1',
  kind: 'OBCluster',
  metadata: { name: 'east' },
  spec: {
    clusterName: 'east',
    clusterId: 1,
    userSecrets: { root: 'root' },
    topology: [{ zone: 'zone1', replica: 1 }],
    observer: {
      image: 'oceanbase/oceanbase-cloud-native:4.3.5.0',
      resource: { cpu: 2, memory: '8Gi' },
      storage: { dataStorage: size, redoLogStorage: size, logStorage: size },
    },
  },
};
const PASSWORD = {
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name: 'root' },
  stringData: { password: 'sample' },
};

/** An OceanBase cluster whose bootstrap flow waits for an unresponsive database. */
export const taskFlow: SystemScenario = {
  name: 'task flow',
  upFlags: ['--with', 'oceanbase'],
  waitingWorkflows: ['flowEntity'],

  async start(cli) {
    await cli.run('sim', 'oceanbase', 'dead');
    await cli.apply(PASSWORD, CLUSTER);
    await cli.waitFor('.status.operationContext.task', 'bootstrap', 'obcluster/east');
  },

  async finish(cli) {
    await cli.run('sim', 'oceanbase', 'clear');
    await cli.waitFor('.status.status', 'running', 'obcluster/east');
    const statements = await cli.run('sim', 'oceanbase', 'log');
    expect(statements.split('\n').filter((line) => /\bbootstrap\b/.test(line))).toHaveLength(1);
  },
};
