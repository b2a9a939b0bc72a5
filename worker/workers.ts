import { Runtime, Worker } from '@temporalio/worker';
import type { WorkerOptions } from '@temporalio/worker';
import { SERVED_REVISIONS } from '../api/core/release.js';
import { POLL_ACTIVITIES, WAIT_ACTIVITIES } from '../api/plan/actions/activities.js';
import type { WorkerActivities } from '../workflows/plan/contract/tasks.js';
import { siteQueues, taskQueues } from '../workflows/core/contract.js';
import type { ActivitySlots } from './activity-slots.js';

export interface WorkersOptions {
  cluster: string;
  /** If set, the workers execute only this site's actions and run no workflows. */
  site?: string;
  activities: WorkerActivities;
  /** Shared options: connection, namespace, data converter and shutdown timeouts. */
  common: Omit<WorkerOptions, 'taskQueue' | 'activities' | 'workflowBundle' | 'workflowsPath'>;
  /** Options for the one worker that runs workflows. */
  workflows: Pick<
    WorkerOptions,
    | 'workflowBundle'
    | 'sinks'
    | 'maxCachedWorkflows'
    | 'maxConcurrentWorkflowTaskExecutions'
    | 'stickyQueueScheduleToStartTimeout'
  >;
  /** Maximum numbers of concurrent actions and waits. */
  slots: { actions: number; waits: number };
  activitySlots: ActivitySlots;
}

/** The SDK's defaults, which a tuner has to repeat. */
const DEFAULT_SLOTS = { workflowTasks: 40, others: 100 };
/** Urgent activities are short while their target answers. */
const URGENT_SLOTS = 100;

/** Creates one worker per task queue, so that waits never block actions and actions never block urgent activities. */
export async function createWorkers(options: WorkersOptions): Promise<Worker[]> {
  const workers = await Promise.all(
    SERVED_REVISIONS.map((revision) => createWorkersOfRevision(options, revision)),
  );
  return workers.flat();
}

/** Each revision has its own slots, because a poll holds a slot even if its queue is empty. */
function createWorkersOfRevision(options: WorkersOptions, revision: number): Promise<Worker[]> {
  const { common, activities, slots, cluster, site } = options;
  const queues = site === undefined ? taskQueues(cluster, revision) : siteQueues(cluster, site, revision);
  const { maxConcurrentWorkflowTaskExecutions: workflowTasks, ...workflows } = options.workflows;
  return Promise.all([
    Worker.create({
      ...common,
      ...(site === undefined && workflows),
      ...serveQueue(options, queues.worker, { activities: slots.actions, workflowTasks }),
      // This queue also receives the waits of runs that an earlier release started.
      activities: { ...activities },
    }),
    Worker.create({
      ...common,
      ...serveQueue(options, queues.waits, { activities: slots.waits }),
      activities: Object.fromEntries(
        [...WAIT_ACTIVITIES, ...POLL_ACTIVITIES, 'awaitRelease' as const].map((name) => [
          name,
          activities[name],
        ]),
      ),
      // Nothing waits for a wait to be cancelled, so the SDK's less frequent heartbeats are enough.
      maxHeartbeatThrottleInterval: '30s',
      defaultHeartbeatThrottleInterval: '30s',
    }),
    Worker.create({
      ...common,
      ...serveQueue(options, queues.urgent, { activities: URGENT_SLOTS }),
      activities: { ...activities },
    }),
  ]);
}

function serveQueue(
  { activitySlots, common }: WorkersOptions,
  taskQueue: string,
  sizes: { activities: number; workflowTasks?: number | undefined },
): Pick<WorkerOptions, 'taskQueue' | 'tuner'> {
  const { activities, workflowTasks = DEFAULT_SLOTS.workflowTasks } = sizes;
  // The SDK reports this gauge only for a fixed number of slots.
  const free = Runtime.instance()
    .metricMeter.createGauge(
      'temporal_worker_task_slots_available',
      'int',
      '',
      'Current number of available slots per task type',
    )
    .withTags({
      namespace: common.namespace ?? 'default',
      task_queue: taskQueue,
      worker_type: 'ActivityWorker',
    });
  return {
    taskQueue,
    tuner: {
      activityTaskSlotSupplier: activitySlots.supplierFor(taskQueue, activities, (count) => free.set(count)),
      workflowTaskSlotSupplier: { type: 'fixed-size', numSlots: workflowTasks },
      localActivityTaskSlotSupplier: { type: 'fixed-size', numSlots: DEFAULT_SLOTS.others },
      nexusTaskSlotSupplier: { type: 'fixed-size', numSlots: DEFAULT_SLOTS.others },
    },
  };
}
