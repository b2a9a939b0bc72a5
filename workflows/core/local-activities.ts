/**
 * Keeps a workflow from ending while a signal handler still waits for a local activity. The SDK would record that
 * activity after the workflow's last command, and the server would reject the workflow task on every retry.
 */
import { CancellationScope, condition, TemporalFailure } from '@temporalio/workflow';
import type { WorkflowInterceptors } from '@temporalio/workflow';
import { isPatched } from './patches.js';

/** A seal with an unknown key is retried for ever. */
const MAX_WAIT_MS = 5000;

/** Temporal calls this once for each workflow. */
export function interceptors(): WorkflowInterceptors {
  let pending = 0;
  const ended = (): void => void (pending -= 1);
  async function awaitPending(): Promise<void> {
    if (pending === 0 || !isPatched('awaits-local-activities')) return;
    await CancellationScope.nonCancellable(() => condition(() => pending === 0, MAX_WAIT_MS));
  }
  return {
    inbound: [
      {
        async execute(input, next) {
          try {
            const result = await next(input);
            await awaitPending();
            return result;
          } catch (error) {
            // Any other error fails only the task, or continues as new after all handlers have finished.
            if (error instanceof TemporalFailure) await awaitPending();
            throw error;
          }
        },
      },
    ],
    outbound: [
      {
        scheduleLocalActivity(input, next) {
          // A wrapped promise would resolve later, and so reorder the commands of recorded histories.
          const result = next(input);
          pending += 1;
          result.then(ended, ended);
          return result;
        },
      },
    ],
  };
}
