import { CancellationScope, getExternalWorkflowHandle, sleep, workflowInfo } from '@temporalio/workflow';
import { refreshSignal } from '../../core/refresh-signals.js';

/** How long to wait for a stage that started before a reset to end, and how often to check. */
const PRE_RESET_WAIT = { forMs: 600_000, everyMs: 1_000 };

/**
 * Retries an attempt that is blocked by a stage that started before a reset. Such a stage outlives its run.
 *
 * @param attempt resolves to undefined while the stage is still running
 * @returns undefined if the stage has not ended within ten minutes
 */
export async function retryUntilPreResetStageEnds<T>(
  attempt: () => Promise<T | undefined>,
): Promise<T | undefined> {
  const until = Date.now() + PRE_RESET_WAIT.forMs;
  for (;;) {
    const result = await attempt();
    if (result !== undefined || Date.now() >= until) return result;
    await sleep(PRE_RESET_WAIT.everyMs, { summary: 'waiting for the pre-reset stage to end' });
  }
}

/**
 * Cancels stages that started before a reset and that this run never reached, because nothing may act after the run
 * ends. The run has already waited for the stages that it did reach. Does nothing if the run was not reset.
 */
export async function cancelPreResetStages(workflowIds: readonly string[]): Promise<void> {
  const { runId, originalExecutionRunId } = workflowInfo();
  if (runId === originalExecutionRunId) return;
  await CancellationScope.nonCancellable(() => Promise.all(workflowIds.map(cancelAndWait)));
}

async function cancelAndWait(workflowId: string): Promise<void> {
  const handle = getExternalWorkflowHandle(workflowId);
  try {
    await handle.cancel();
  } catch {
    // The stage has ended or never existed.
    return;
  }
  // The signal fails once the stage has ended, and is harmless while it runs.
  await retryUntilPreResetStageEnds(() =>
    handle.signal(refreshSignal).then(
      () => undefined,
      () => 'ended',
    ),
  );
}
