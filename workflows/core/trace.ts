/**
 * Propagates a trace from a workflow's caller to its activities and child workflows.
 *
 * These interceptors are always bundled and must never affect what workflow code does, because workers with and without
 * tracing continue and replay each other's runs. So nothing here awaits, draws a random number or wraps a promise: each
 * method returns the same promise that it received, and a workflow's span ID is derived from its run ID. Temporal's own
 * interceptors wrap every promise and draw IDs from the workflow's random numbers (docs/dev/adr/0007-traces.md).
 */
import { ContinueAsNew, proxySinks, workflowInfo } from '@temporalio/workflow';
import type {
  Next,
  WorkflowExecuteInput,
  WorkflowInboundCallsInterceptor,
  WorkflowInterceptors,
} from '@temporalio/workflow';
import { readTraceparent, writeTraceparent } from '../../api/core/trace-context.js';
import type { TraceContext } from '../../api/core/trace-context.js';
import { traceHeaders, readTraceHeader } from './contract-trace.js';
import type { TraceSinks } from './contract-trace.js';

const SPAN_ID_LENGTH = 16;

/** Temporal calls this once for each workflow. */
export function interceptors(): WorkflowInterceptors {
  /** Headers for the workflow's activities and children. Undefined if the workflow is not traced. */
  let outboundHeaders: ReturnType<typeof traceHeaders> | undefined;

  function execute(
    input: WorkflowExecuteInput,
    next: Next<WorkflowInboundCallsInterceptor, 'execute'>,
  ): Promise<unknown> {
    const parent = readTraceHeader(input.headers);
    const own = parent && deriveSpan(parent);
    if (parent === undefined || own === undefined) return next(input);
    outboundHeaders = traceHeaders(own.context);
    const startedAt = Date.now();
    const result = next(input);
    const reportEnd = (failed: boolean): void => {
      proxySinks<TraceSinks>().trace.ended({
        parent,
        spanId: own.spanId,
        startedAt,
        endedAt: Date.now(),
        failed,
      });
    };
    result.then(
      () => {
        reportEnd(false);
      },
      (error: unknown) => {
        reportEnd(!(error instanceof ContinueAsNew));
      },
    );
    return result;
  }

  const withTraceHeaders = <I extends { headers: ReturnType<typeof traceHeaders> }>(input: I): I =>
    outboundHeaders === undefined ? input : { ...input, headers: { ...input.headers, ...outboundHeaders } };

  return {
    inbound: [{ execute }],
    outbound: [
      {
        scheduleActivity: (input, next) => next(withTraceHeaders(input)),
        startChildWorkflowExecution: (input, next) => next(withTraceHeaders(input)),
      },
    ],
  };
}

/** Derives this workflow's span from its parent span. */
function deriveSpan(parent: TraceContext): { spanId: string; context: TraceContext } | undefined {
  const parts = readTraceparent(parent.traceparent);
  // The end of a run ID is random in every UUID version.
  const spanId = workflowInfo().runId.replaceAll('-', '').slice(-SPAN_ID_LENGTH);
  const traceparent = parts && writeTraceparent({ ...parts, spanId });
  if (traceparent === undefined || readTraceparent(traceparent) === undefined) return undefined;
  return { spanId, context: { ...parent, traceparent } };
}
