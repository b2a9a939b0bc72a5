import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import type { Client } from '@temporalio/client';
import { isRecording, outputPath, recordHistory, type FetchedHistory } from './output.js';

/**
 * While a release is being recorded, saves one history for each path that the workflows of a Temporal server took. Two
 * runs took the same path if they have the same kinds of events, activities, children and signals.
 */
export async function recordDistinctHistories(client: Client): Promise<void> {
  if (!isRecording()) return;
  for await (const { type, workflowId, runId } of client.workflow.list()) {
    const history = await client.workflow.getHandle(workflowId, runId).fetchHistory();
    // A history without a completed workflow task has nothing to replay.
    if (!history.events?.some((event) => event.workflowTaskCompletedEventAttributes)) continue;
    const name = `${type}.path-${digestPath(history)}`;
    if (!existsSync(outputPath('histories', `${name}.json`))) await recordHistory(name, history);
  }
}

function digestPath({ events }: FetchedHistory): string {
  const steps = (events ?? []).map(
    (event) =>
      event.activityTaskScheduledEventAttributes?.activityType?.name ??
      event.startChildWorkflowExecutionInitiatedEventAttributes?.workflowType?.name ??
      event.workflowExecutionSignaledEventAttributes?.signalName ??
      String(event.eventType),
  );
  return createHash('sha256')
    .update([...new Set(steps)].sort().join())
    .digest('hex')
    .slice(0, 8);
}
