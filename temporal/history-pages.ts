/** Reads workflow histories page by page, because a history can reach 50 MB. */
import { isGrpcServiceError, WorkflowNotFoundError } from '@temporalio/client';
import type { Client } from '@temporalio/client';
import type { temporal } from '@temporalio/proto';

export type HistoryEvent = temporal.api.history.v1.IHistoryEvent;

/** Target size of the payloads in one page, in bytes. */
const PAGE_BYTES = 1024 * 1024;
/** The first page is small because event sizes are not known yet, and one event can carry 2 MiB. */
const FIRST_PAGE = 4;
const MAX_PAGE = 100;
const GROWTH = 4;
/**
 * Timeout for one page. A page of several events gets less time: if it is too large, the client retries it until the
 * timeout.
 */
const PAGE_TIMEOUT_MS = { one: 10_000, several: 3_000 };
const DEADLINE_EXCEEDED = 4;
const NOT_FOUND = 5;
const RESOURCE_EXHAUSTED = 8;

export interface HistoryRequest {
  workflowId: string;
  /** Defaults to the latest run of the workflow ID. */
  runId?: string | undefined;
  newestFirst?: boolean;
}

/**
 * Yields the events of a workflow run one page at a time. The page size adapts to the size of the events received so
 * far. A page that exceeds the client's message limit is requested again in smaller parts.
 *
 * @throws WorkflowNotFoundError
 */
export async function* readHistoryPages(
  client: Client,
  { workflowId, runId, newestFirst = false }: HistoryRequest,
): AsyncGenerator<HistoryEvent[]> {
  const { workflowService } = client.connection;
  let maximumPageSize = FIRST_PAGE;
  let nextPageToken: Uint8Array | undefined;
  for (;;) {
    const request = {
      namespace: client.options.namespace,
      execution: { workflowId, ...(runId !== undefined && { runId }) },
      maximumPageSize,
      ...(nextPageToken !== undefined && { nextPageToken }),
    };
    const timeoutMs = maximumPageSize > 1 ? PAGE_TIMEOUT_MS.several : PAGE_TIMEOUT_MS.one;
    try {
      const page = await client.withDeadline(Date.now() + timeoutMs, () =>
        newestFirst
          ? workflowService.getWorkflowExecutionHistoryReverse(request)
          : workflowService.getWorkflowExecutionHistory(request),
      );
      const events = page.history?.events ?? [];
      yield events;
      if (page.nextPageToken.length === 0) return;
      nextPageToken = page.nextPageToken;
      maximumPageSize = nextPageSize(maximumPageSize, events);
    } catch (error) {
      const code = isGrpcServiceError(error) ? Number(error.code) : undefined;
      if (isGrpcServiceError(error) && code === NOT_FOUND) {
        throw new WorkflowNotFoundError(error.details, workflowId, undefined);
      }
      if ((code !== RESOURCE_EXHAUSTED && code !== DEADLINE_EXCEEDED) || maximumPageSize === 1) throw error;
      maximumPageSize = Math.floor(maximumPageSize / GROWTH);
    }
  }
}

function nextPageSize(size: number, events: readonly HistoryEvent[]): number {
  if (events.length === 0) return size;
  const bytes = events.reduce((sum, event) => sum + EVENT_BYTES + payloadBytes(event), 0);
  const fitting = Math.floor((PAGE_BYTES * events.length) / bytes);
  return Math.max(1, Math.min(fitting, size * GROWTH, MAX_PAGE));
}

/** Estimated size of an event without its payloads. */
const EVENT_BYTES = 200;

/** Size of the workflow and activity payloads in an event. */
function payloadBytes(event: HistoryEvent): number {
  const carried = [
    event.workflowExecutionStartedEventAttributes?.input,
    event.workflowExecutionCompletedEventAttributes?.result,
    event.workflowExecutionSignaledEventAttributes?.input,
    event.activityTaskScheduledEventAttributes?.input,
    event.activityTaskCompletedEventAttributes?.result,
    event.startChildWorkflowExecutionInitiatedEventAttributes?.input,
    event.childWorkflowExecutionCompletedEventAttributes?.result,
  ];
  return carried
    .flatMap((payloads) => payloads?.payloads ?? [])
    .reduce((sum, { data }) => sum + (data?.length ?? 0), 0);
}
