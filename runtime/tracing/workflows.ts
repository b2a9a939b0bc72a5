import type { InjectedSinks } from '@temporalio/worker';
import type { TraceContext, Tracing } from './tracing.js';

/** The data that workflow code reports when a workflow ends. */
interface EndedWorkflow {
  parent: TraceContext;
  spanId: string;
  startedAt: number;
  endedAt: number;
  failed: boolean;
}

/**
 * Creates workflow spans from the data that workflow code reports. The sink is needed even when tracing is off, because
 * a workflow that started with tracing on still reports its end.
 */
export const workflowSinks = (
  tracing: Tracing,
): InjectedSinks<{ trace: { ended(workflow: EndedWorkflow): void } }> => ({
  trace: {
    ended: {
      fn({ workflowType, workflowId, runId }, { parent, spanId, startedAt, endedAt, failed }) {
        tracing.record({
          name: `RunWorkflow:${workflowType}`,
          kind: 'server',
          attributes: { temporalWorkflowId: workflowId, run_id: runId },
          parent,
          spanId,
          startedAt,
          endedAt,
          ...(failed && { failed: 'WorkflowFailed' }),
        });
      },
    },
  },
});
