import { mkdir, writeFile } from 'node:fs/promises';
import type { Client } from '@temporalio/client';
import { historyToJSON } from '@temporalio/common/proto-utils';
import { compressingConverter } from '../../../runtime/compression.js';
import { packageVersion } from '../../../runtime/package-version.js';

type History = Parameters<typeof historyToJSON>[0];

/** Where the histories of each release are kept for replay. */
export const HISTORIES = 'test/migration/histories';

/** The history of a run, and those of its batches, by workflow id. */
export async function historiesOf(client: Client, workflowId: string): Promise<Map<string, History>> {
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

/** All text in a history, with its payloads unpacked. */
export async function textOf(value: unknown): Promise<string> {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array)
    return typeof value === 'string' ? value : '';
  if (!('data' in value && value.data instanceof Uint8Array))
    return (await Promise.all(Object.values(value).map(textOf))).join(' ');
  const [payload] =
    (await compressingConverter().payloadCodecs?.[0]?.decode([value as { data: Uint8Array }])) ?? [];
  return Buffer.from(payload?.data ?? []).toString();
}

/** With DROVER_RECORD set, keeps the histories of a run. */
export async function record(client: Client, workflowId: string, name: string): Promise<void> {
  if (process.env.DROVER_RECORD === undefined) return;
  const histories = [...(await historiesOf(client, workflowId))].map(([id, history]) => ({
    workflowId: id,
    history: JSON.parse(historyToJSON(history), (key, value: unknown) =>
      ['identity', 'stackTrace'].includes(key) ? '' : value,
    ) as unknown,
  }));
  await mkdir(`${HISTORIES}/${packageVersion()}`, { recursive: true });
  // Sticky queues are named after the machine.
  await writeFile(
    `${HISTORIES}/${packageVersion()}/${name}.json`,
    `${JSON.stringify(histories).replaceAll(/"\d+@[^"]*"/g, '"worker"')}\n`,
  );
}
