/**
 * The third-party metrics that dashboards, alerts and the manual use. A test checks that the running components export
 * them.
 */
import { EVENT_LOOP_TICK_MS } from '../../runtime/metrics/program-metrics.js';
import type { MetricRow } from './metric-row.js';

const worker = ['worker'] as const;
const ACTIVITY = ['task_queue', 'activity_type'] as const;

/** Temporal SDK metrics for polling, load and request failures. All of them also have a `namespace` label. */
export const SDK_METRICS: MetricRow[] = [
  {
    name: 'temporal_activity_execution_failed_total',
    type: 'counter',
    labels: ACTIVITY,
    help: "Activity attempts that failed with an error in the worker. Failures caused by an action's target are not counted.",
    programs: worker,
    isRare: true,
  },
  {
    name: 'temporal_activity_execution_latency_seconds',
    type: 'histogram',
    labels: ACTIVITY,
    help: 'Duration of one activity attempt. Each action type has its own activity type, and some activities are shared.',
    programs: worker,
  },
  {
    name: 'temporal_activity_schedule_to_start_latency_seconds',
    type: 'histogram',
    labels: ['task_queue'],
    help: 'How long activities wait for a worker. It rises when all slots are in use or too few workers are running.',
    programs: worker,
  },
  {
    name: 'temporal_activity_task_received_total',
    type: 'counter',
    labels: ['task_queue'],
    help: 'Activity polls that returned a task.',
    programs: worker,
  },
  {
    name: 'temporal_activity_poll_no_task_total',
    type: 'counter',
    labels: ['task_queue'],
    help: 'Activity polls that returned no task.',
    programs: worker,
    isRare: true,
  },
  {
    name: 'temporal_long_request_total',
    type: 'counter',
    labels: ['operation'],
    help: 'Polls sent to Temporal.',
    programs: worker,
  },
  {
    name: 'temporal_long_request_failure_total',
    type: 'counter',
    labels: ['operation', 'status_code'],
    help: 'Failed polls.',
    programs: worker,
    isRare: true,
  },
  {
    name: 'temporal_num_pollers',
    type: 'gauge',
    labels: ['task_queue', 'poller_type'],
    help: 'Polls in progress.',
    programs: worker,
  },
  {
    name: 'temporal_request_total',
    type: 'counter',
    labels: ['operation'],
    help: 'Requests sent to Temporal, excluding polls.',
    programs: worker,
  },
  {
    name: 'temporal_request_failure_total',
    type: 'counter',
    labels: ['operation', 'status_code'],
    help: 'Failed requests to Temporal, excluding polls.',
    programs: worker,
    isRare: true,
  },
  {
    name: 'temporal_request_latency_seconds',
    type: 'histogram',
    labels: ['operation'],
    help: 'Latency of requests to Temporal, excluding polls.',
    programs: worker,
  },
  {
    name: 'temporal_sticky_cache_size',
    type: 'gauge',
    labels: [],
    help: "Runs and stages in the worker's workflow cache.",
    programs: worker,
  },
  {
    name: 'temporal_worker_task_slots_available',
    type: 'gauge',
    labels: ['task_queue', 'worker_type'],
    help: 'Free task slots.',
    programs: worker,
  },
  {
    name: 'temporal_worker_task_slots_used',
    type: 'gauge',
    labels: ['task_queue', 'worker_type'],
    help: 'Task slots in use.',
    programs: worker,
  },
  {
    name: 'temporal_workflow_task_execution_failed_total',
    type: 'counter',
    labels: ['task_queue', 'workflow_type', 'failure_reason'],
    help: 'Failed workflow tasks. The workflow code has a bug or cannot replay a run.',
    programs: worker,
    isRare: true,
  },
  {
    name: 'temporal_workflow_task_schedule_to_start_latency_seconds',
    type: 'histogram',
    labels: ['task_queue'],
    help: 'How long workflow tasks wait for a worker.',
    programs: worker,
  },
];

const both = ['bridge', 'worker'] as const;

/** A subset of the default Node.js and process metrics. */
export const PROCESS_METRICS: MetricRow[] = [
  {
    name: 'nodejs_eventloop_lag_p99_seconds',
    type: 'gauge',
    labels: [],
    help: `The p99 duration of a ${EVENT_LOOP_TICK_MS} ms timer.`,
    programs: both,
  },
  {
    name: 'process_cpu_seconds_total',
    type: 'counter',
    labels: [],
    help: 'CPU time used.',
    programs: both,
  },
  {
    name: 'process_resident_memory_bytes',
    type: 'gauge',
    labels: [],
    help: 'Resident memory.',
    programs: both,
  },
  {
    name: 'process_start_time_seconds',
    type: 'gauge',
    labels: [],
    help: 'Start time of the process.',
    programs: both,
  },
];
