import type { Client } from '@temporalio/client';
import type { historyToJSON } from '@temporalio/common/proto-utils';
import { compressingConverter } from '../../../runtime/compression.js';
import { isRecording, recordHistory } from '../../compat/record/output.js';

type History = Parameters<typeof historyToJSON>[0];

/** Fetches the histories of a run and its batches, keyed by workflow ID. */
export async function fetchMigrationHistories(
  client: Client,
  workflowId: string,
): Promise<Map<string, History>> {
  const run = client.workflow.getHandle(workflowId);
  await run.result();
  const history = await run.fetchHistory();
  const batches = (history.events ?? []).flatMap(
    (event) => event.startChildWorkflowExecutionInitiatedEventAttributes?.workflowId ?? [],
  );
  return new Map([
    [workflowId, history],
    ...(await Promise.all(
      batches.map(async (id) => [id, await client.workflow.getHandle(id).fetchHistory()] as const),
    )),
  ]);
}

/** Returns all text in a history, with its payloads decompressed. */
export async function extractHistoryText(value: unknown): Promise<string> {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array)
    return typeof value === 'string' ? value : '';
  if (!('data' in value && value.data instanceof Uint8Array))
    return (await Promise.all(Object.values(value).map(extractHistoryText))).join(' ');
  const [payload] =
    (await compressingConverter().payloadCodecs?.[0]?.decode([value as { data: Uint8Array }])) ?? [];
  return Buffer.from(payload?.data ?? []).toString();
}

/** While a release is being recorded, saves the histories of a run and its batches. */
export async function recordMigrationHistories(
  client: Client,
  workflowId: string,
  name: string,
): Promise<void> {
  if (!isRecording()) return;
  for (const [index, history] of [...(await fetchMigrationHistories(client, workflowId)).values()].entries())
    await recordHistory(`migration-${name}-${index}`, history);
}
