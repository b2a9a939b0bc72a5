import { quantileQueries, rateQuery, scheduleToStartQueries, maxAcrossReplicas } from '../dashboard.js';
import type { Dashboard } from '../dashboard.js';

/** Shows where runs spend their time. Metrics do not identify runs, so the user selects a run by time range. */
export const RUN_DASHBOARD: Dashboard = {
  uid: 'drover-run',
  title: 'Drover / One run',
  description:
    'Where runs spend their time. Metrics do not identify objects, so set the time range to that of the run (status.startTime to status.completionTime). For details of a run, use "drover describe", "drover logs" or the Temporal Web UI.',
  rows: [
    {
      title: 'Durations',
      panels: [
        {
          title: 'Runs',
          description: 'Time from start to completion.',
          unit: 's',
          queries: quantileQueries('drover_bridge_run_seconds', { by: ['operation', 'outcome'] }),
        },
        {
          title: 'Stages',
          description: 'Time from start to completion, excluding skipped stages.',
          unit: 's',
          queries: quantileQueries('drover_bridge_stage_seconds', {
            by: ['operation', 'phase'],
            where: '{phase!="Skipped"}',
          }),
        },
        {
          title: 'Actions',
          description: 'Time from start to completion by type, including retries and waits.',
          unit: 's',
          queries: quantileQueries('drover_bridge_action_seconds', { by: ['type'] }),
        },
      ],
    },
    {
      title: 'Activity',
      panels: [
        {
          title: 'Running actions',
          description:
            'By type. Wait actions wait for an object, Approval actions for a user, and Plan actions for another run.',
          unit: 'short',
          stacked: true,
          queries: [maxAcrossReplicas('drover_bridge_actions_running', ['type'])],
        },
        {
          title: 'Finished actions',
          description: 'By type and phase.',
          unit: 'cps',
          queries: [rateQuery('drover_bridge_actions_ended_total', ['type', 'phase'])],
        },
        {
          title: 'Finished stages',
          description: 'By operation and phase.',
          unit: 'cps',
          queries: [rateQuery('drover_bridge_stages_ended_total', ['operation', 'phase'])],
        },
        {
          title: 'Activity execution latency',
          description: 'Duration of one attempt by activity type, excluding queueing and retries.',
          unit: 's',
          queries: quantileQueries('temporal_activity_execution_latency_seconds', {
            by: ['activity_type'],
            of: [0.99],
          }),
        },
        {
          title: 'Unexpected errors',
          none: 'No errors',
          description:
            "Attempts that failed with an error in the worker, by activity type. Failures caused by an action's target are not counted.",
          unit: 'cps',
          queries: [rateQuery('temporal_activity_execution_failed_total', ['activity_type'])],
        },
        {
          title: 'Kubernetes API requests',
          description: "The workers' ten most frequent requests, by verb and resource.",
          unit: 'reqps',
          queries: [
            {
              expr: 'topk(10, sum by (verb, resource) (rate(drover_api_requests_total{program="worker"}[$__rate_interval])))',
              legend: '{{verb}} {{resource}}',
            },
          ],
        },
      ],
    },
    {
      title: 'Waiting',
      panels: [
        {
          title: 'Waiting for a worker',
          description: 'How long activity and workflow tasks wait for a worker.',
          unit: 's',
          queries: scheduleToStartQueries(),
        },
        {
          title: 'Waiting for a user',
          description: 'Runs waiting for an approval or for a decision about a paused stage.',
          unit: 'short',
          queries: [maxAcrossReplicas('drover_bridge_runs', ['phase'], '{phase=~"AwaitingApproval|Paused"}')],
        },
        {
          title: 'Status lag',
          description: 'Time from a run reporting progress until its status is updated.',
          unit: 's',
          queries: quantileQueries('drover_bridge_mirror_lag_seconds', { by: ['kind', 'verb'] }),
        },
        {
          title: 'Locked plans',
          description: 'Plans locked by an active run, or by one that no longer exists.',
          unit: 'short',
          queries: [maxAcrossReplicas('drover_bridge_plans_held', ['by'])],
        },
        {
          title: 'Progress updates',
          description: 'Updates per second that the bridge receives from runs, by kind.',
          unit: 'cps',
          queries: [rateQuery('drover_bridge_updates_total', ['kind'])],
        },
        {
          title: 'Stalled, by reason',
          none: 'Nothing is stalled',
          description: 'Why executions are stalled.',
          unit: 'short',
          queries: [maxAcrossReplicas('drover_bridge_runs_stalled', ['reason'])],
        },
      ],
    },
  ],
};
