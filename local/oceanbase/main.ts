/** Entry point of the OceanBase simulator. */
import { parseArgs } from 'node:util';
import { loadKubeConfig } from '../../kube/config.js';
import { createKubeClient } from '../../kube/kubeconfig-client.js';
import { openSimulatedDatabase } from './database.js';
import { createFaults } from './faults.js';
import { startPodFaker } from './pods.js';
import { createSimulator } from './server.js';

const { values } = parseArgs({
  options: {
    kubeconfig: { type: 'string' },
    port: { type: 'string', default: '2881' },
    journal: { type: 'string', default: 'oceanbase.jsonl' },
  },
});
const faults = createFaults();
const database = openSimulatedDatabase(values.journal, {
  isAlive: await startPodFaker(createKubeClient(loadKubeConfig({ file: values.kubeconfig })), faults),
  has: (mode, cluster, name) => faults.hit([mode], { cluster, name }) !== undefined,
});
createSimulator({ database, faults }).listen(Number(values.port), '127.0.0.1');
