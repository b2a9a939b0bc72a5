/** Executions in the states that views and reports must show. */
import { ANNOTATIONS, API_VERSION } from '../../core/group.js';
import type { Condition } from '../../core/schema.js';
import type { ApprovalState } from '../actions/approval-answers.js';
import type { ActionStatus, DRPlanExecution, DRPlanExecutionStatus, StageStatus } from '../types.js';

export const SAMPLE_START = Date.parse('2026-03-01T04:00:00Z');

/** A time, given in seconds after the start. */
export const at = (seconds: number): string => new Date(SAMPLE_START + seconds * 1000).toISOString();

export const sampleAction = (
  name: string,
  from: number,
  to: number,
  more: Partial<ActionStatus> = {},
): ActionStatus => ({
  name,
  type: 'HTTP',
  phase: 'Succeeded',
  startTime: at(from),
  completionTime: at(to),
  ...more,
});

/** A stage with one workflow, whose phase and times follow from its actions. */
export function sampleStage(
  name: string,
  actions: ActionStatus[],
  more: Partial<StageStatus> = {},
): StageStatus {
  const phase = more.phase ?? (actions.some((action) => action.phase === 'Failed') ? 'Failed' : 'Succeeded');
  const times = {
    startTime: actions[0]?.startTime,
    completionTime: phase === 'Running' ? undefined : actions.at(-1)?.completionTime,
  };
  const workflow = { workflowRef: { name: `shop-${name}` }, phase, ...times, actionStatuses: actions };
  return { name, phase, ...times, workflowExecutions: [workflow], ...more };
}

export const sampleCondition = (
  type: string,
  status: Condition['status'],
  reason: string,
  message = '',
): Condition => ({
  type,
  status,
  reason,
  message,
  lastTransitionTime: at(0),
});

export const sampleExecution = (
  status: DRPlanExecutionStatus,
  spec: Partial<DRPlanExecution['spec']> = {},
): DRPlanExecution => ({
  apiVersion: API_VERSION,
  kind: 'DRPlanExecution',
  metadata: {
    name: 'shop-x7k2p',
    namespace: 'shop',
    uid: '5f0c1a2b-0000-4000-8000-000000000001',
    creationTimestamp: at(0),
    annotations: { [ANNOTATIONS.requestedBy]: 'requester' },
  },
  spec: { planRef: 'shop', operationType: 'Execute', ...spec },
  status: { startTime: at(0), snapshotRef: { name: 'shop-1', digest: 'ab'.repeat(32) }, ...status },
});

export const sampleApproval = (...users: string[]): ApprovalState => ({
  message: 'Promote site B?',
  approvers: { groups: ['on-duty'] },
  quorum: 1,
  excludeRequester: true,
  answers: users.map((user) => ({
    user,
    decision: 'Approve' as const,
    comment: 'site A is down',
    time: at(40),
    verified: true,
  })),
});

/** A failover that was approved, retried with another parameter, and recovered within its RTO. */
export function recoveredRun(): DRPlanExecution {
  const stageStatuses = [
    sampleStage('freeze', [sampleAction('stop-writes', 45, 52), sampleAction('drain-primary', 52, 70)]),
    sampleStage(
      'database',
      [
        sampleAction('wait-for-replica', 71, 160, { type: 'Wait' }),
        sampleAction('promote', 230, 262, { retryCount: 2 }),
      ],
      { dependsOn: ['freeze'] },
    ),
    sampleStage('cache', [sampleAction('warm-cache', 71, 140, { type: 'Job' })], { dependsOn: ['freeze'] }),
    sampleStage(
      'traffic',
      [
        sampleAction('scale-up', 263, 380, { type: 'KubernetesResource' }),
        sampleAction('switch-dns', 380, 388),
      ],
      { dependsOn: ['freeze', 'database', 'cache'] },
    ),
    sampleStage(
      'verify',
      [
        sampleAction('checkout-works', 389, 492, {
          message: 'GET https://shop.example.com/healthz returned 200',
        }),
      ],
      { dependsOn: ['traffic'] },
    ),
  ];
  const retry = {
    id: '1',
    verb: 'retry',
    at: '1/0',
    user: 'operator',
    verified: true,
    time: at(229),
    result: 'Applied' as const,
  };
  return sampleExecution(
    {
      phase: 'Succeeded',
      reason: 'Completed',
      startTime: at(44),
      completionTime: at(493),
      stageStatuses,
      approval: { ...sampleApproval('approver'), digest: 'cd'.repeat(32) },
      interventions: [{ ...retry, reason: 'wrong endpoint', params: { endpoint: 'db-2' } }],
      objectives: {
        rto: {
          target: '15m',
          state: 'Met',
          startTime: at(0),
          deadline: at(900),
          recoveredAt: at(492),
          measured: '8m12s',
          waitingForPeople: '1m45s',
        },
        rpo: { target: '5m', state: 'Met', measured: '42s' },
      },
    },
    {
      runMode: 'Emergency',
      reason: 'alert SiteDown fired for site A',
      params: [{ name: 'endpoint', value: 'db-1' }],
    },
  );
}

/** A run whose action "promote" has failed and waits for a decision. */
export function waitingRun(): DRPlanExecution {
  const failure = {
    phase: 'Failed',
    reason: 'Timeout',
    message: 'POST https://db-1/promote timed out after 30s',
    round: 2,
  };
  return sampleExecution({
    phase: 'Running',
    waitingFor: 'Failure',
    stageStatuses: [
      sampleStage('database', [sampleAction('promote', 200, 240, failure)], { phase: 'Running' }),
    ],
    conditions: [
      sampleCondition('Progressing', 'False', 'Paused', 'stage "database" is waiting for a decision'),
    ],
    objectives: { rto: { target: '15m', state: 'OnTrack', startTime: at(0), deadline: at(900) } },
  });
}

/** A run of 20 stages with 100 actions each, one after the other. */
export function largeRun(messageOf: (index: number) => string): DRPlanExecution {
  const stageStatuses = Array.from({ length: 20 }, (_, stage) =>
    sampleStage(
      `wave-${stage}`,
      Array.from({ length: 100 }, (_one, action) => {
        const index = stage * 100 + action;
        return sampleAction(`move-service-${index}`, index, index + 0.5 + (index % 7) / 15, {
          message: messageOf(index),
        });
      }),
    ),
  );
  return sampleExecution({
    phase: 'Succeeded',
    reason: 'Completed',
    completionTime: at(2000),
    stageStatuses,
  });
}

/** Markup, a template, terminal codes and a reversal of direction, followed by 10,000 characters. */
export const HOSTILE_TEXT = `"><script>alert(1)</script><img src=x>{{ .x }}\u001b[2J\u001b]0;t\u0007\u202e${'W'.repeat(10_000)}`;

/** A failed drill with {@link HOSTILE_TEXT} wherever a user or a server can put text. */
export function hostileRun(): DRPlanExecution {
  const text = HOSTILE_TEXT;
  const failed = sampleAction(text, 1, 2, { phase: 'Failed', reason: 'HTTPStatus', message: text });
  const refused = { result: 'Refused' as const, refusal: 'StateChanged', message: text };
  return sampleExecution(
    {
      phase: 'Failed',
      reason: 'StageFailed',
      message: text,
      completionTime: at(3),
      stageStatuses: [sampleStage(text, [failed])],
      interventions: [
        {
          id: '1',
          verb: 'retry',
          at: '0/0',
          user: text,
          verified: true,
          time: at(2),
          reason: text,
          params: { [text]: text },
          ...refused,
        },
      ],
      cancelRequest: { requestedBy: text, reason: text, via: 'Signal', time: at(2.5) },
      drillCoverage: { ran: 1, dryRun: 0, skipped: 0 },
      conditions: [sampleCondition('CleanedUp', 'False', 'DrillLeftovers', text)],
      objectives: { rpo: { target: '5m', state: 'Unknown', message: text } },
      preflight: {
        actions: 1,
        accepted: 0,
        warnings: 1,
        problems: 0,
        untried: 0,
        findings: [{ at: '0/0/0', action: text, level: 'Warning', reason: 'NotChecked', message: text }],
      },
    },
    { runMode: 'Drill', reason: text, params: [{ name: 'note', value: text }] },
  );
}
