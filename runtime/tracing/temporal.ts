/** Tracing for Temporal calls. The contract defines how the trace context is encoded in Temporal headers. */
import type { ActivityInterceptorsFactory } from '@temporalio/worker';
import type { WorkflowClientInterceptor } from '@temporalio/client';
import type { Headers } from '@temporalio/common';
import { droverAttributes } from './tracing.js';
import type { TraceContext, Tracing } from './tracing.js';

/** The same attribute names as in Temporal's own interceptors, which Temporal users already know. */
const WORKFLOW_ID = 'temporalWorkflowId';
const RUN_ID = 'run_id';
const ACTIVITY_ID = 'temporalActivityId';

/**
 * Records a workflow start in the current trace and propagates the trace to the workflow. Does nothing outside a trace.
 */
export function traceWorkflowStarts(
  tracing: Tracing,
  headersOf: (context: TraceContext) => Headers,
): WorkflowClientInterceptor {
  return {
    startWithDetails(input, next) {
      if (tracing.current() === undefined) return next(input);
      const attributes = { [WORKFLOW_ID]: input.options.workflowId };
      return tracing.inSpan(
        { name: `StartWorkflow:${input.workflowType}`, kind: 'client', attributes },
        async (span) => {
          const started = await next(
            span.context === undefined
              ? input
              : { ...input, headers: { ...input.headers, ...headersOf(span.context) } },
          );
          span.set({ [RUN_ID]: started.runId });
          return started;
        },
      );
    },
  };
}

/** Extracts trace data from an activity's headers, input and result. */
export interface ActivityTraceExtractors {
  /** Returns the trace context in an activity's headers. */
  traceContextOf: (headers: Headers) => TraceContext | undefined;
  /** Returns the names of the objects that an activity acts on, based on its input. */
  about: (input: unknown) => Record<string, string>;
  /** Returns the failure reason in an activity's result, or undefined if it did not fail. */
  failureOf: (result: unknown) => string | undefined;
}

/** Records each activity attempt in its workflow's trace, if the workflow has one. */
export function traceActivities(
  tracing: Tracing,
  extractors: ActivityTraceExtractors,
): ActivityInterceptorsFactory[] {
  if (!tracing.isOn) return [];
  const { traceContextOf, about, failureOf } = extractors;
  return [
    ({ info }) => ({
      inbound: {
        execute(input, next) {
          const parent = traceContextOf(input.headers);
          if (parent === undefined) return next(input);
          const { activityType, activityId, attempt, workflowExecution } = info;
          const attributes = {
            ...droverAttributes(about(input.args[0])),
            [ACTIVITY_ID]: activityId,
            ...(workflowExecution !== undefined && {
              [WORKFLOW_ID]: workflowExecution.workflowId,
              [RUN_ID]: workflowExecution.runId,
            }),
            'drover.attempt': attempt,
          };
          return tracing.inSpan(
            { name: `RunActivity:${activityType}`, kind: 'server', attributes, parent },
            async (span) => {
              const result = await next(input);
              const failure = failureOf(result);
              if (failure !== undefined) span.fail(failure);
              return result;
            },
          );
        },
      },
    }),
  ];
}
