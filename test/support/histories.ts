import type { Client } from '@temporalio/client';
import type { Payload } from '@temporalio/common';
import { COMPRESSED, createCompressionCodec } from '../../runtime/compression.js';

const isCompressed = ({ metadata }: Payload): boolean => String(metadata?.encoding) === COMPRESSED;

/** Returns all strings, and all bytes as Latin-1, of a message from Temporal. Compressed payloads are decoded. */
export async function messageTexts(message: unknown): Promise<string> {
  const texts: string[] = [];
  const compressed: Payload[] = [];
  const visit = (value: unknown): void => {
    if (typeof value === 'string') texts.push(value);
    else if (value instanceof Uint8Array) texts.push(Buffer.from(value).toString('latin1'));
    else if (typeof value !== 'object' || value === null) return;
    else if (isCompressed(value)) compressed.push(value);
    else Object.values(value).forEach(visit);
  };
  visit(message);
  visit(await createCompressionCodec().decode(compressed));
  return texts.join('\n');
}

/** Returns the texts in the histories of a run and its children. */
export async function historyTexts(client: Client, workflowId: string, runId?: string): Promise<string> {
  const history = await client.workflow.getHandle(workflowId, runId).fetchHistory();
  const texts = [await messageTexts(history)];
  for (const event of history.events ?? []) {
    const child = event.childWorkflowExecutionStartedEventAttributes?.workflowExecution;
    if (child?.workflowId) texts.push(await historyTexts(client, child.workflowId, child.runId));
  }
  return texts.join('\n');
}
