import { ScheduleAlreadyRunning, ScheduleNotFoundError } from '@temporalio/client';
import type { Client } from '@temporalio/client';
import type { ClaimNote } from './cluster-claim.js';

/**
 * Stores the claim token of a cluster ID in the note of a paused Schedule, which never starts a workflow. A Temporal
 * namespace has no other storage that can be read and written by name.
 *
 * @param cluster the cluster ID, as used in workflow IDs
 */
export function createClaimNote(
  client: Pick<Client, 'schedule' | 'workflowService' | 'options'>,
  cluster: string,
): ClaimNote {
  const { namespace } = client.options;
  const scheduleId = `drover-claim-${cluster}`;
  const handle = client.schedule.getHandle(scheduleId);
  return {
    async read() {
      const { namespaceInfo } = await client.workflowService.describeNamespace({ namespace });
      const place = namespaceInfo?.id ?? '';
      try {
        return { place, word: (await handle.describe()).state.note ?? '' };
      } catch (error) {
        if (error instanceof ScheduleNotFoundError) return { place, word: undefined };
        throw error;
      }
    },
    async write(token, isFirst) {
      if (!isFirst) {
        await handle.pause(token);
        return true;
      }
      try {
        await client.schedule.create({
          scheduleId,
          spec: {},
          action: {
            type: 'startWorkflow',
            workflowType: 'none',
            taskQueue: scheduleId,
            workflowId: scheduleId,
            args: [],
          },
          state: { paused: true, note: token },
        });
        return true;
      } catch (error) {
        if (error instanceof ScheduleAlreadyRunning) return false;
        throw error;
      }
    },
  };
}
