/** The processes that Temporal has seen polling a cluster's task queues in the last few minutes. */
import type { Client } from '@temporalio/client';
import { SHARED_REVISION } from '../api/core/release.js';
import { taskQueues } from '../workflows/core/contract.js';
import { createTemporalCall } from './calls.js';

/** The polling processes of one build. */
export interface Pollers {
  program: 'bridge' | 'worker';
  /** The build ID, if the processes report one. */
  build?: string;
  /** Whether runs are pinned to this build. */
  isPinning: boolean;
  processes: number;
  /** The time of the most recent poll by any of the processes. */
  lastSeen: Date | undefined;
}

/** TASK_QUEUE_TYPE_WORKFLOW and TASK_QUEUE_TYPE_ACTIVITY */
const QUEUE_TYPES = { worker: 1, bridge: 2 } as const;
/** WORKER_VERSIONING_MODE_VERSIONED */
const VERSIONED = 2;

/**
 * Lists the processes that poll a cluster's task queues, by component and build. Temporal keeps reporting a process for
 * five minutes after it has stopped.
 *
 * @throws the Temporal client's errors if Temporal is unreachable
 */
export async function findPollers(client: Client, cluster: string): Promise<Pollers[]> {
  const call = createTemporalCall(client);
  // The processes of every release poll these queues.
  const queues = taskQueues(cluster, SHARED_REVISION);
  const found = await Promise.all(
    (['bridge', 'worker'] as const).map(async (program) => {
      const { pollers } = await call(() =>
        client.workflowService.describeTaskQueue({
          namespace: client.options.namespace,
          taskQueue: { name: queues[program] },
          taskQueueType: QUEUE_TYPES[program],
        }),
      );
      const builds = new Map<string, Pollers & { identities: Set<string> }>();
      for (const { identity, deploymentOptions, lastAccessTime } of pollers) {
        const build = deploymentOptions?.buildId ?? '';
        const seen =
          lastAccessTime?.seconds === undefined ? undefined : Number(lastAccessTime.seconds) * 1000;
        const known = builds.get(build) ?? {
          program,
          ...(build !== '' && { build }),
          isPinning: Number(deploymentOptions?.workerVersioningMode) === VERSIONED,
          processes: 0,
          lastSeen: undefined,
          identities: new Set<string>(),
        };
        known.identities.add(identity ?? '');
        if (seen !== undefined && seen > (known.lastSeen?.getTime() ?? 0)) known.lastSeen = new Date(seen);
        builds.set(build, known);
      }
      return [...builds.values()].map(({ identities, ...one }) => ({ ...one, processes: identities.size }));
    }),
  );
  return found.flat();
}
