/** Workflow code for the attacker's worker. It schedules whatever it is given, under any workflow ID. */
import {
  ActivityCancellationType,
  ActivityFailure,
  ChildWorkflowFailure,
  executeChild,
  proxyActivities,
} from '@temporalio/workflow';
import type { ApplicationFailure } from '@temporalio/workflow';

/** A Drover activity or child workflow to schedule. */
export type Forgery =
  | { kind: 'activity'; queue: string; name: string; input: unknown }
  | { kind: 'child'; queue: string; type: string; workflowId: string; input: unknown };

/** The result or failure of a forgery. */
export type ForgeryResult = { result: unknown } | { failure: string; message: string };

export function forge(forgeries: readonly Forgery[]): Promise<ForgeryResult[]> {
  return Promise.all(forgeries.map(schedule));
}

/** Completes immediately with its argument as the result. */
export const send = (result: unknown): Promise<unknown> => Promise.resolve(result);

async function schedule(forgery: Forgery): Promise<ForgeryResult> {
  try {
    if (forgery.kind === 'child') {
      const { type, queue: taskQueue, workflowId, input } = forgery;
      return { result: await executeChild(type, { taskQueue, workflowId, args: [input] }) };
    }
    const activities = proxyActivities<Record<string, (input: unknown) => Promise<unknown>>>({
      taskQueue: forgery.queue,
      startToCloseTimeout: '20s',
      heartbeatTimeout: '8s',
      cancellationType: ActivityCancellationType.WAIT_CANCELLATION_COMPLETED,
      retry: { maximumAttempts: 1 },
    });
    return { result: await activities[forgery.name]?.(forgery.input) };
  } catch (error) {
    if (!(error instanceof ActivityFailure) && !(error instanceof ChildWorkflowFailure)) throw error;
    const cause = error.cause as ApplicationFailure | undefined;
    return { failure: cause?.type ?? '', message: cause?.message ?? '' };
  }
}

/** A workflow type is only a name, so anyone can use a Drover type on their own task queue. */
export const drPlacement: typeof forge = (forgeries) => forge(forgeries);
