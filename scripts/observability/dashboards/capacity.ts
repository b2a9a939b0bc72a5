import { EVENT_LOOP_TICK_MS } from '../../../runtime/metrics/program-metrics.js';
import { quantileQueries, rateQuery, scheduleToStartQueries, maxAcrossReplicas } from '../dashboard.js';
import type { Dashboard } from '../dashboard.js';

export const CAPACITY_DASHBOARD: Dashboard = {
  uid: 'drover-capacity',
  title: 'Drover / Capacity',
  description: 'Load and resource usage of bridges and workers. See "Sizing" in the Drover manual.',
  rows: [
    {
      title: 'Processes',
      panels: [
        {
          title: 'CPU',
          description:
            'CPU cores used by each process. A bridge or worker can use little more than one core.',
          unit: 'cores',
          queries: [
            {
              expr: 'rate(process_cpu_seconds_total[$__rate_interval]) * on (job, instance) group_left (program) (drover_ready >= bool 0)',
              legend: '{{program}} {{instance}}',
            },
          ],
        },
        {
          title: 'Memory',
          none: 'No memory limit is set',
          description: 'Memory usage as a fraction of the limit.',
          unit: 'percentunit',
          queries: [
            {
              expr: 'process_resident_memory_bytes / on (job, instance) group_right drover_memory_limit_bytes',
              legend: '{{program}} {{instance}}',
            },
          ],
        },
        {
          title: 'Event loop lag',
          description: 'p99 timer delay. Above 100 ms, the process is overloaded.',
          unit: 's',
          queries: [
            {
              expr: `clamp_min(nodejs_eventloop_lag_p99_seconds - ${EVENT_LOOP_TICK_MS / 1000}, 0) * on (job, instance) group_left (program) (drover_ready >= bool 0)`,
              legend: '{{program}} {{instance}}',
            },
          ],
        },
        {
          title: 'Uptime',
          description:
            'If the uptime keeps resetting, the process is being killed or is crashing. Check its log.',
          unit: 's',
          queries: [
            {
              expr: '(time() - process_start_time_seconds) * on (job, instance) group_left (program) (drover_ready >= bool 0)',
              legend: '{{program}} {{instance}}',
            },
          ],
        },
        {
          title: 'Builds',
          description: 'Running versions.',
          unit: 'short',
          kind: 'table',
          queries: [{ expr: 'count by (program, version) (drover_build_info)', legend: '' }],
        },
      ],
    },
    {
      title: 'Workers',
      panels: [
        {
          title: 'Slots in use',
          description:
            'Fraction of task slots in use. At 100%, further actions wait. See DROVER_MAX_ACTIVITIES and DROVER_MAX_WAITS.',
          unit: 'percentunit',
          queries: [
            {
              expr: 'sum by (task_queue, worker_type) (temporal_worker_task_slots_used) / (sum by (task_queue, worker_type) (temporal_worker_task_slots_used) + sum by (task_queue, worker_type) (temporal_worker_task_slots_available))',
              legend: '{{worker_type}} {{task_queue}}',
            },
          ],
        },
        {
          title: 'Schedule-to-start latency',
          description: 'How long tasks wait for a worker. Add workers to reduce it.',
          unit: 's',
          queries: scheduleToStartQueries(),
        },
        {
          title: 'Active pollers',
          description: 'Zero means that no worker is polling the task queue.',
          unit: 'short',
          queries: [
            {
              expr: 'sum by (task_queue, poller_type) (temporal_num_pollers)',
              legend: '{{poller_type}} {{task_queue}}',
            },
          ],
        },
        {
          title: 'Poll results',
          description: 'Activity tasks received, and polls that returned no task.',
          unit: 'cps',
          queries: [
            rateQuery('temporal_activity_task_received_total', ['task_queue']),
            {
              expr: 'sum by (task_queue) (rate(temporal_activity_poll_no_task_total[$__rate_interval]))',
              legend: '{{task_queue}}: no task',
            },
          ],
        },
        {
          title: 'Cached workflows',
          description:
            'Runs and stages in the workflow cache. DROVER_MAX_CACHED_WORKFLOWS is the limit per worker.',
          unit: 'short',
          queries: [{ expr: 'sum(temporal_sticky_cache_size)', legend: 'cached' }],
        },
        {
          title: 'Temporal request latency',
          description: 'p99 latency of requests to Temporal.',
          unit: 's',
          queries: quantileQueries('temporal_request_latency_seconds', { of: [0.99] }),
        },
        {
          title: 'Failed Temporal requests',
          none: 'No failures',
          description: 'By operation and status code. Most requests are retried.',
          unit: 'reqps',
          queries: [rateQuery('temporal_request_failure_total', ['operation', 'status_code'])],
        },
        {
          title: 'Workflow task failures',
          none: 'No failures',
          description:
            'Any failure indicates a bug, or code that cannot replay a run. See "Upgrading" in the Drover manual.',
          unit: 'cps',
          queries: [
            rateQuery('temporal_workflow_task_execution_failed_total', ['workflow_type', 'failure_reason']),
          ],
        },
      ],
    },
    {
      title: 'Bridges',
      panels: [
        {
          title: 'Work queue depth',
          description: 'Objects waiting to be reconciled, by kind.',
          unit: 'short',
          queries: [{ expr: 'sum by (kind) (drover_bridge_queue_depth)', legend: '{{kind}}' }],
        },
        {
          title: 'Reconcile duration',
          description: 'p99 duration of one reconcile.',
          unit: 's',
          queries: quantileQueries('drover_bridge_reconcile_seconds', { by: ['kind'], of: [0.99] }),
        },
        {
          title: 'Reconcile errors',
          none: 'No failures',
          description: "By kind. Each is retried, and the object's status reports the cause.",
          unit: 'cps',
          queries: [rateQuery('drover_bridge_reconcile_errors_total', ['kind'])],
        },
        {
          title: 'Locks',
          description: 'Objects that are locked for writing, and operations waiting for a lock.',
          unit: 'short',
          queries: [
            { expr: 'sum by (state) (drover_bridge_locks)', legend: '{{state}}' },
            { expr: 'max(drover_bridge_lock_longest_held_seconds)', legend: 'longest hold (seconds)' },
          ],
        },
        {
          title: 'Cached objects',
          description: 'By kind. A finished execution uses about 1.3 KB.',
          unit: 'short',
          queries: [maxAcrossReplicas('drover_bridge_cache_objects', ['kind'])],
        },
        {
          title: 'Cache age',
          description: 'Time since the last watch event and since the last list, by kind.',
          unit: 's',
          queries: [
            {
              expr: 'time() - min by (kind) (drover_bridge_cache_last_event_timestamp_seconds)',
              legend: '{{kind}}: event',
            },
            {
              expr: 'time() - min by (kind) (drover_bridge_cache_last_list_timestamp_seconds)',
              legend: '{{kind}}: list',
            },
          ],
        },
        {
          title: 'Watches',
          none: 'No failures',
          description: 'Failed lists and watches, and changes that a watch missed.',
          unit: 'cps',
          queries: [
            {
              expr: 'sum by (kind) (rate(drover_bridge_cache_failures_total[$__rate_interval]))',
              legend: '{{kind}} failed',
            },
            {
              expr: 'sum by (kind) (rate(drover_bridge_cache_repairs_total[$__rate_interval]))',
              legend: '{{kind}} missed',
            },
          ],
        },
        {
          title: 'Plans',
          description: 'All plans by phase.',
          unit: 'short',
          queries: [maxAcrossReplicas('drover_bridge_plans', ['phase'])],
        },
        {
          title: 'Retention of finished executions',
          description: 'Executions due for deletion in the last pass, and deletions per second.',
          unit: 'short',
          queries: [
            { expr: 'max(drover_bridge_retention_due)', legend: 'due' },
            {
              expr: 'sum(rate(drover_bridge_retention_removed_total[$__rate_interval]))',
              legend: 'deleted per second',
            },
          ],
        },
        {
          title: 'Kubernetes API writes',
          description: 'By kind and result. Conflicts are normal with several replicas.',
          unit: 'reqps',
          queries: [rateQuery('drover_bridge_api_writes_total', ['kind', 'verb', 'result'])],
        },
      ],
    },
    {
      title: 'Terraform state server',
      panels: [
        {
          title: 'Request rate',
          none: 'No requests',
          description: 'Requests from runners, workers and engines, by operation and status code.',
          unit: 'reqps',
          queries: [rateQuery('drover_server_requests_total', ['operation', 'code'])],
        },
        {
          title: 'Request duration',
          none: 'No requests',
          description:
            'p99 time to the end of the response. Long polls for an operation take up to a minute.',
          unit: 's',
          queries: quantileQueries('drover_server_request_seconds', { by: ['operation'], of: [0.99] }),
        },
        {
          title: 'State store',
          description: '1 if the server can reach its state store, otherwise 0.',
          unit: 'short',
          queries: [{ expr: 'min(drover_server_store_available)', legend: 'store' }],
        },
      ],
    },
  ],
};
