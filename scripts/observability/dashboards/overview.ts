import { quantileQueries, rateQuery, maxAcrossReplicas } from '../dashboard.js';
import type { Dashboard } from '../dashboard.js';

export const OVERVIEW_DASHBOARD: Dashboard = {
  uid: 'drover-overview',
  title: 'Drover / Overview',
  description: 'The health of Drover, and the runs that are active or waiting.',
  rows: [
    {
      title: 'Health',
      panels: [
        {
          title: 'Bridges ready',
          description:
            'Bridges that pass /readyz. With none, no run starts and status is not updated, but active runs continue.',
          kind: 'number',
          unit: 'short',
          alarm: { at: 1, below: true },
          queries: [{ expr: 'sum(drover_ready{program="bridge"}) or vector(0)', legend: 'bridges' }],
        },
        {
          title: 'Workers ready',
          description: 'Workers that pass /readyz. With none, runs stall.',
          kind: 'number',
          unit: 'short',
          alarm: { at: 1, below: true },
          queries: [{ expr: 'sum(drover_ready{program="worker"}) or vector(0)', legend: 'workers' }],
        },
        {
          title: 'Temporal reachable',
          description: '1 if every bridge can reach Temporal.',
          kind: 'number',
          unit: 'short',
          alarm: { at: 1, below: true },
          queries: [{ expr: 'min(drover_bridge_temporal_reachable)', legend: 'reachable' }],
        },
        {
          title: 'Stalled',
          description: 'Executions that cannot start or make progress, excluding those waiting for a user.',
          kind: 'number',
          unit: 'short',
          alarm: { at: 1 },
          queries: [
            { expr: 'sum(max by (reason) (drover_bridge_runs_stalled)) or vector(0)', legend: 'stalled' },
          ],
        },
        {
          title: 'Waiting for a user',
          description: 'Runs waiting for an approval or for a decision about a paused stage.',
          kind: 'number',
          unit: 'short',
          queries: [
            {
              expr: 'sum(max by (phase) (drover_bridge_runs{phase=~"AwaitingApproval|Paused"}))',
              legend: 'runs',
            },
          ],
        },
        {
          title: 'Webhook certificate',
          description:
            "Time until the admission webhook's serving certificate expires. Empty if the webhook is disabled.",
          kind: 'number',
          unit: 's',
          alarm: { at: 7 * 86_400, below: true },
          queries: [
            {
              expr: 'min((drover_bridge_webhook_certificate_expiry_timestamp_seconds > 0) - time())',
              legend: 'remaining',
            },
          ],
        },
      ],
    },
    {
      title: 'Runs',
      panels: [
        {
          title: 'Active executions',
          description: 'Unfinished executions by phase.',
          unit: 'short',
          stacked: true,
          queries: [maxAcrossReplicas('drover_bridge_runs', ['phase'])],
        },
        {
          title: 'Started and finished',
          description: 'Runs per second.',
          unit: 'cps',
          queries: [
            { expr: 'sum(rate(drover_bridge_runs_started_total[$__rate_interval]))', legend: 'started' },
            rateQuery('drover_bridge_runs_ended_total', ['operation', 'outcome']),
          ],
        },
        {
          title: 'Stalled, by reason',
          none: 'Nothing is stalled',
          description: 'Why executions are stalled. The runbooks explain how to handle each reason.',
          unit: 'short',
          stacked: true,
          queries: [maxAcrossReplicas('drover_bridge_runs_stalled', ['reason'])],
        },
        {
          title: 'Failed actions',
          none: 'No failures',
          description: 'By type. Each failure emits an Event on its execution.',
          unit: 'cps',
          queries: [rateQuery('drover_bridge_actions_ended_total', ['type'], '{phase="Failed"}')],
        },
        {
          title: 'Status lag',
          description: 'Time from a run reporting progress until its status is updated.',
          unit: 's',
          queries: quantileQueries('drover_bridge_mirror_lag_seconds', { by: ['verb'] }),
        },
        {
          title: 'Waiting to start',
          description: 'Executions held by the start limiter until workers pick up earlier ones.',
          unit: 'short',
          queries: [{ expr: 'max(drover_bridge_starts_waiting)', legend: 'waiting' }],
        },
      ],
    },
    {
      title: 'Readiness and objectives',
      panels: [
        {
          title: 'Plans by readiness',
          description: 'Plans with readiness checks, by status and reason of the RecoveryReady condition.',
          unit: 'short',
          stacked: true,
          queries: [maxAcrossReplicas('drover_bridge_plans_by_readiness', ['status', 'reason'])],
        },
        {
          title: "Age of the standby's data",
          none: 'No application reports it',
          description: 'The oldest data among the applications, by their last survey.',
          unit: 's',
          queries: [{ expr: 'max(drover_bridge_application_data_age_seconds)', legend: 'oldest' }],
        },
        {
          title: 'Readiness evaluations',
          none: 'No evaluations',
          description:
            'Evaluations in the last hour. A lost one had no result, usually for lack of a worker.',
          unit: 'short',
          queries: [
            {
              expr: 'sum by (result) (increase(drover_bridge_readiness_evaluations_total[1h]))',
              legend: '{{result}}',
            },
          ],
        },
        {
          title: 'Runs against their RTO',
          description: 'Runs that have not recovered yet. A run is at risk from 80% of its RTO.',
          unit: 'short',
          stacked: true,
          queries: [
            {
              expr: 'sum by (state) (max by (run_mode, state) (drover_bridge_runs_by_rto))',
              legend: '{{state}}',
            },
          ],
        },
        {
          title: 'Objectives met and missed',
          none: 'No measured runs',
          description: 'Runs of plans with objectives in the last day, by run mode and result.',
          unit: 'short',
          queries: [
            {
              expr: 'sum by (run_mode, result) (increase(drover_bridge_objectives_total[1d])) > 0',
              legend: '{{run_mode}} {{result}}',
            },
          ],
        },
        {
          title: 'Recovery time',
          none: 'No measured runs',
          description: 'Mean recovery time of the runs in the last day whose plan has an RTO.',
          unit: 's',
          queries: [
            {
              expr: 'sum by (run_mode) (increase(drover_bridge_recovery_seconds_sum[1d])) / (sum by (run_mode) (increase(drover_bridge_recovery_seconds_count[1d])) > 0)',
              legend: '{{run_mode}}',
            },
          ],
        },
      ],
    },
    {
      title: 'Dependencies',
      panels: [
        {
          title: 'Kubernetes API requests',
          description: 'By component and status code. 429 means that the API server is throttling requests.',
          unit: 'reqps',
          queries: [rateQuery('drover_api_requests_total', ['program', 'code'])],
        },
        {
          title: 'Kubernetes API latency',
          description: 'p99 latency, excluding watches.',
          unit: 's',
          queries: quantileQueries('drover_api_request_seconds', {
            by: ['program', 'verb'],
            of: [0.99],
            where: '{verb!="watch"}',
          }),
        },
        {
          title: 'Admission reviews',
          description: 'Duration of an admission review. The API server times out after five seconds.',
          unit: 's',
          queries: quantileQueries('drover_bridge_admission_seconds', { by: ['kind'] }),
        },
        {
          title: 'Failed admission reviews',
          none: 'No failures',
          description:
            'Reviews without a response. The failure policy applies, which by default rejects the request.',
          unit: 'cps',
          queries: [rateQuery('drover_bridge_admission_failures_total', ['reason'])],
        },
        {
          title: 'Worker polls',
          description: 'Total and failed polls to Temporal.',
          unit: 'reqps',
          queries: [
            rateQuery('temporal_long_request_total', ['operation']),
            {
              expr: 'sum by (operation, status_code) (rate(temporal_long_request_failure_total[$__rate_interval]))',
              legend: '{{operation}} failed: {{status_code}}',
            },
          ],
        },
        {
          title: 'Seal keys',
          description: 'Age of the newest key, and time since the keyring was last read.',
          unit: 's',
          queries: [
            {
              expr: 'time() - max by (program) (drover_seal_newest_key_timestamp_seconds)',
              legend: '{{program}}: age of the newest key',
            },
            {
              expr: 'time() - min by (program) (drover_seal_last_read_timestamp_seconds)',
              legend: '{{program}}: since the last read',
            },
          ],
        },
      ],
    },
  ],
};
