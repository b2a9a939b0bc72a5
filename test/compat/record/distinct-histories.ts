import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import type { Client } from '@temporalio/client';
import { defaultPayloadConverter } from '@temporalio/common';
import { createCompressionCodec } from '../../../runtime/compression.js';
import { isRecording, outputPath, recordHistory, type FetchedHistory } from './output.js';

/**
 * While a release is being recorded, saves one history for each path that the workflows of a Temporal server took. Two
 * runs took the same path if they have the same kinds of events, activities, children, signals and patches, and their
 * inputs have the same properties.
 */
export async function recordDistinctHistories(client: Client): Promise<void> {
  if (!isRecording()) return;
  for await (const { type, workflowId, runId } of client.workflow.list()) {
    const history = await client.workflow.getHandle(workflowId, runId).fetchHistory();
    if (!canReplay(history)) continue;
    const name = `${type}.path-${await digestPath(history)}`;
    if (!existsSync(outputPath('histories', `${name}.json`))) await recordHistory(name, history);
  }
}

/** A history without a completed workflow task has nothing to replay. */
export const canReplay = ({ events }: FetchedHistory): boolean =>
  events?.some((event) => event.workflowTaskCompletedEventAttributes) === true;

async function listInputProperties({ events }: FetchedHistory): Promise<string[]> {
  const payloads = events?.[0]?.workflowExecutionStartedEventAttributes?.input?.payloads ?? [];
  const decoded = await createCompressionCodec().decode(payloads);
  return decoded.flatMap((payload) => Object.keys(defaultPayloadConverter.fromPayload(payload) ?? {}));
}

async function digestPath(history: FetchedHistory): Promise<string> {
  const steps = (history.events ?? []).map(
    (event) =>
      event.activityTaskScheduledEventAttributes?.activityType?.name ??
      event.startChildWorkflowExecutionInitiatedEventAttributes?.workflowType?.name ??
      event.workflowExecutionSignaledEventAttributes?.signalName ??
      event.markerRecordedEventAttributes?.details?.['patch-data']?.payloads?.[0]?.data?.toString() ??
      String(event.eventType),
  );
  return createHash('sha256')
    .update([...new Set(steps), ...(await listInputProperties(history))].sort().join())
    .digest('hex')
    .slice(0, 8);
}
