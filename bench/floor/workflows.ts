/**
 * An empty run has the workflows, child workflows and activities of a real run of the same shape, but no conditions,
 * timers, state or payloads.
 */
import { ActivityCancellationType, executeChild, proxyActivities, workflowInfo } from '@temporalio/workflow';
import { FLOOR } from './contract.js';
import type { FloorInput, StatusActivities, WorkActivities } from './contract.js';

const { act } = proxyActivities<WorkActivities>({
  startToCloseTimeout: '1m',
  heartbeatTimeout: '6s',
  cancellationType: ActivityCancellationType.WAIT_CANCELLATION_COMPLETED,
});
const { finish } = proxyActivities<StatusActivities>({
  taskQueue: FLOOR.statusQueue,
  startToCloseTimeout: '30s',
  cancellationType: ActivityCancellationType.WAIT_CANCELLATION_COMPLETED,
});

/** Runs the stages in sequence, then the step that would write the terminal status. */
export async function floorParent({ stages, actions, waitMs }: FloorInput): Promise<void> {
  for (let stage = 0; stage < stages; stage += 1) {
    await executeChild(floorChild, {
      workflowId: `${workflowInfo().workflowId}/s${stage}`,
      args: [actions, waitMs],
    });
  }
  await finish();
}

/** Runs the actions of one stage in sequence. */
export async function floorChild(actions: number, waitMs: number): Promise<void> {
  for (let action = 0; action < actions; action += 1) await act(waitMs);
}
