/** Operations on a run directly in Temporal that bypass the bridge, as from the Web UI. */
import { randomUUID } from 'node:crypto';
import type { Client } from '@temporalio/client';
import { stageWorkflowId } from '../../workflows/plan/contract.js';

/** Each applies to the run's workflow, or to the workflow of its first stage. */
export const EXTERNAL_OPERATIONS = [
  'terminate',
  'terminate-stage',
  'reset',
  'request-cancel',
  'request-cancel-stage',
] as const;
export type ExternalOperation = (typeof EXTERNAL_OPERATIONS)[number];

/** A run that awaits one external operation. */
export interface ExternalTarget {
  operation: ExternalOperation;
  /** Returns undefined until the workflow ID is known. */
  workflowId: () => string | undefined;
  /** Called after the operation. */
  done: () => void;
}

/** The runs that await an external operation, by scenario ID. */
export type ExternalTargets = Map<string, ExternalTarget>;

export async function performExternalOperation(
  temporal: Client,
  workflowId: string,
  operation: ExternalOperation,
): Promise<void> {
  const run = temporal.workflow.getHandle(workflowId);
  const stage = temporal.workflow.getHandle(stageWorkflowId(workflowId, 0));
  switch (operation) {
    case 'terminate':
      await run.terminate('a fault was injected');
      return;
    case 'terminate-stage':
      await stage.terminate('a fault was injected');
      return;
    case 'request-cancel':
      await run.cancel();
      return;
    case 'request-cancel-stage':
      await stage.cancel();
      return;
    case 'reset': {
      const { events } = await run.fetchHistory();
      const first = events?.find((event) => event.workflowTaskCompletedEventAttributes);
      await temporal.workflowService.resetWorkflowExecution({
        namespace: temporal.options.namespace,
        workflowExecution: { workflowId },
        workflowTaskFinishEventId: first?.eventId ?? null,
        reason: 'a fault was injected',
        requestId: randomUUID(),
      });
    }
  }
}
