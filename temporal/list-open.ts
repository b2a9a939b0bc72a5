import type { Client } from '@temporalio/client';
import { decodeMapFromPayloads } from '@temporalio/common/internal/internal-non-workflow';
import type { TemporalCall } from './calls.js';
import { toRunMemo } from './run-description.js';
import type { RunMemo } from './run-description.js';

const PAGE = 200;

/**
 * Lists the open workflows of a type whose ID starts with a prefix. Eventually consistent. A memo that cannot be
 * decoded, for example because another client started the workflow, is omitted so that it does not break the listing.
 */
export async function* listOpenWorkflows(
  client: Client,
  call: TemporalCall,
  { workflowType, idPrefix }: { workflowType: string; idPrefix: string },
): AsyncGenerator<{ workflowId: string; memo: RunMemo | undefined }> {
  const { loadedDataConverter, namespace } = client.options;
  // Filter by ID instead of by search attribute: that also works where the attributes could not be registered.
  const query = `WorkflowType = '${workflowType}' AND ExecutionStatus = 'Running' AND WorkflowId STARTS_WITH '${idPrefix}'`;
  let nextPageToken: Uint8Array | undefined;
  do {
    const page = await call(() =>
      client.workflowService.listWorkflowExecutions({
        namespace,
        query,
        pageSize: PAGE,
        ...(nextPageToken !== undefined && { nextPageToken }),
      }),
    );
    for (const { execution, memo } of page.executions) {
      const workflowId = execution?.workflowId ?? '';
      if (!workflowId.startsWith(idPrefix)) continue;
      const decoded = await decodeMapFromPayloads(loadedDataConverter, memo?.fields).catch(() => undefined);
      yield { workflowId, memo: toRunMemo(decoded) };
    }
    ({ nextPageToken } = page);
  } while (nextPageToken.length > 0);
}
