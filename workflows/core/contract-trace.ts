/**
 * Propagates a trace through Temporal in a workflow or activity header. The name and format match Temporal's own
 * interceptors, so third-party code can continue the trace. The header is not sealed and never affects behavior.
 */
import { defaultPayloadConverter } from '@temporalio/common';
import type { Headers } from '@temporalio/common';
import { readTraceContext } from '../../api/core/trace-context.js';
import type { TraceContext } from '../../api/core/trace-context.js';

const HEADER = '_tracer-data';

/** Returns the trace context in the headers, if any. It never throws, because headers are untrusted. */
export function readTraceHeader(headers: Headers): TraceContext | undefined {
  const payload = headers[HEADER];
  if (payload === undefined) return undefined;
  try {
    const sent: unknown = defaultPayloadConverter.fromPayload(payload);
    return typeof sent === 'object' && sent !== null ? readTraceContext(sent) : undefined;
  } catch {
    return undefined;
  }
}

export const traceHeaders = (context: TraceContext): Headers => ({
  [HEADER]: defaultPayloadConverter.toPayload({ ...context }),
});

/** The data needed to build a finished workflow's span outside the sandbox. */
export interface EndedWorkflow {
  /** The span that started the workflow. */
  parent: TraceContext;
  /** The workflow's own span, which is the parent of its activities and children. */
  spanId: string;
  /** Milliseconds since the epoch. */
  startedAt: number;
  endedAt: number;
  /** The workflow failed with an error. For a Drover run, that always indicates a bug. */
  failed: boolean;
}

/** The sinks through which workflow code reports spans to the worker. */
export type TraceSinks = {
  trace: { ended(workflow: EndedWorkflow): void };
};
