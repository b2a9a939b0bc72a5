import { backoffMs } from '../../../api/core/backoff.js';
import { errorMessage } from '../../../api/core/errors.js';
import type { Workflows } from '../../../temporal/workflows.js';
import { taskQueues } from '../../../workflows/core/contract.js';
import { NOTIFICATION_WORKFLOW_TYPE } from '../../../workflows/plan/contract/notification.js';
import type { NotificationInput } from '../../../workflows/plan/contract/notification.js';
import type { DrDeps } from '../types.js';
import { recordUndelivered } from './undelivered.js';

export type DispatchDeps = Pick<DrDeps, 'events' | 'log'> & { workflows: Pick<Workflows, 'start'> };

/** The longest that a notification delays a status write. */
const START_WAIT_MS = 1000;
const BACKOFF = { minMs: 500, maxMs: 30_000 };

/** The timer does not keep a stopping bridge alive. */
const sleep = (ms: number): Promise<void> => new Promise((resolve) => void setTimeout(resolve, ms).unref());

/** Starts the workflows of notifications. Resolves after a second at most, and keeps retrying from memory. Never rejects. */
export async function dispatchNotifications(
  deps: DispatchDeps,
  inputs: readonly NotificationInput[],
): Promise<void> {
  await Promise.race([
    Promise.all(inputs.map((input) => startWithRetries(deps, input))),
    sleep(START_WAIT_MS),
  ]);
}

async function startWithRetries(
  { workflows, events, log }: DispatchDeps,
  input: NotificationInput,
): Promise<void> {
  const { workflowId, run, event, entry, notAfter } = input;
  for (let failures = 1; ; failures += 1) {
    try {
      await workflows.start({
        type: NOTIFICATION_WORKFLOW_TYPE,
        workflowId,
        taskQueue: taskQueues(run.cluster).worker,
        input,
        memo: run.plan,
        summary: `${event} to ${entry}`,
      });
      return;
    } catch (error) {
      if (failures === 1)
        log.warn({ workflowId, event, err: error }, 'could not start a notification; retrying');
      if (Date.now() > Date.parse(notAfter))
        return recordUndelivered(events, input, `its workflow could not be started: ${errorMessage(error)}`);
    }
    await sleep(backoffMs(BACKOFF, failures));
  }
}
