import type { Client } from '@temporalio/client';
import { isRecording, recordHistory } from '../../compat/record/output.js';

/** While a release is being recorded, saves the history of each run of a workflow. */
export async function recordRuns(temporal: Client, name: string, workflowId: string): Promise<void> {
  if (!isRecording()) return;
  const runIds: string[] = [];
  for await (const { runId } of temporal.workflow.list({ query: `WorkflowId = '${workflowId}'` }))
    runIds.unshift(runId);
  for (const [index, runId] of runIds.entries()) {
    const history = await temporal.workflow.getHandle(workflowId, runId).fetchHistory();
    await recordHistory(`placement-${name}-${index + 1}`, history);
  }
}
