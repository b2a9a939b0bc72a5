import { WorkflowNotFoundError } from '@temporalio/client';
import type { Client } from '@temporalio/client';
import type { Payload } from '@temporalio/common';
import { decodeFromPayloadsAtIndex } from '@temporalio/common/internal/internal-non-workflow';
import { readHistoryPages } from './history-pages.js';
import type { HistoryRequest } from './history-pages.js';

type Run = Pick<HistoryRequest, 'workflowId' | 'runId'>;

/**
 * Reads a workflow's input from its history. Returns undefined if the workflow is not found. Any client may have
 * started the workflow, so the input can have any shape.
 */
export async function readWorkflowInput<T>(client: Client, run: Run): Promise<T | undefined> {
  const payloads = await inputPayloads(client, run);
  if (payloads === undefined) return undefined;
  return decodeFromPayloadsAtIndex<T>(client.options.loadedDataConverter, 0, payloads);
}

async function inputPayloads(client: Client, run: Run): Promise<Payload[] | undefined> {
  try {
    for await (const [first] of readHistoryPages(client, run))
      return first?.workflowExecutionStartedEventAttributes?.input?.payloads ?? [];
  } catch (error) {
    if (!(error instanceof WorkflowNotFoundError)) throw error;
  }
  return undefined;
}
