import { Client, Connection } from '@temporalio/client';
import { readEndpoints } from '../../../local/endpoints.js';
import { dataPaths } from '../../../local/data/paths.js';
import { compressingConverter } from '../../../runtime/compression.js';

export interface WorkflowSummary {
  type: string;
  workflowId: string;
  runId: string;
  status: string;
  events: number;
}

/** Connects to the Temporal server of a local environment for the time of some work. */
export async function withTemporal<T>(dataDir: string, work: (client: Client) => Promise<T>): Promise<T> {
  const endpoints = await readEndpoints(dataPaths(dataDir).endpoints);
  if (endpoints === undefined) throw new Error(`the local environment in ${dataDir} is not up`);
  const connection = await Connection.connect({ address: endpoints.temporal });
  const options = {
    connection,
    namespace: endpoints.temporalNamespace,
    dataConverter: compressingConverter(),
  };
  try {
    return await work(new Client(options));
  } finally {
    await connection.close();
  }
}

/** Describes each workflow separately, because the list lags behind and has no length for running ones. */
export const listWorkflows = (dataDir: string): Promise<WorkflowSummary[]> =>
  withTemporal(dataDir, async (client) => {
    const workflows: WorkflowSummary[] = [];
    for await (const { type, workflowId, runId } of client.workflow.list()) {
      const { status, historyLength } = await client.workflow.getHandle(workflowId, runId).describe();
      workflows.push({ type, workflowId, runId, status: status.name, events: historyLength });
    }
    return workflows;
  });
