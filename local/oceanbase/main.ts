/** Entry point of the OceanBase simulator. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { loadKubeConfig } from '../../kube/config.js';
import { createKubeClient } from '../../kube/kubeconfig-client.js';
import { openSimulatedDatabase } from './database.js';
import { createFaults } from './faults.js';
import { appendToJournal } from './journal.js';
import { startPodFaker } from './pods.js';
import { createSimulator } from './server.js';

/** Records each distinct statement, so that a test can check it against OceanBase's own grammar. */
function createSqlRecorder(directory: string): (sql: string) => void {
  const seen = new Set<string>();
  mkdirSync(directory, { recursive: true });
  return (sql) => {
    if (!seen.has(sql)) appendToJournal(join(directory, `${process.pid}.jsonl`), sql);
    seen.add(sql);
  };
}

const { values } = parseArgs({
  options: {
    kubeconfig: { type: 'string' },
    port: { type: 'string', default: '2881' },
    journal: { type: 'string', default: 'oceanbase.jsonl' },
  },
});
const faults = createFaults();
const findPod = await startPodFaker(createKubeClient(loadKubeConfig({ file: values.kubeconfig })), faults);
const database = openSimulatedDatabase({ journal: values.journal, findPod, faults });
const sqlDirectory = process.env.DROVER_TEST_SQL_DIR;
const onSql = sqlDirectory ? createSqlRecorder(sqlDirectory) : undefined;
createSimulator({ database, faults, onSql }).listen(Number(values.port), '127.0.0.1');
