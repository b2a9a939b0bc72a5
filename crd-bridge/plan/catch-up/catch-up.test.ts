import { describe, expect, it } from 'vitest';
import { ANNOTATIONS } from '../../../api/core/group.js';
import { isPlainStop } from '../../../api/plan/effects/stops.js';
import { toReadings } from '../../../api/plan/read-back/readings.js';
import type { Reading } from '../../../api/plan/read-back/types.js';
import { listCatchUpNames } from '../../../api/plan/runs/automatic-catch-up.js';
import type { Action, DRPlanExecution } from '../../../api/plan/types.js';
import { decideEvidence } from './evidence.js';
import { findRunObstacle, findStepObstacle, listChecks, listUnreadChanges, type Step } from './steps.js';

const UID = '11111111-2222-3333-4444-555555555555';
const runOf = (status: object, metadata = {}) =>
  ({ metadata: { name: 'failover', uid: UID, ...metadata }, spec: {}, status }) as DRPlanExecution;
const stepOf = (action: Partial<Action>, more: Partial<Step> = {}) =>
  ({
    action,
    isStop: isPlainStop({ action: action as Action, params: { none: 0, some: 1 } }),
    status: { name: 'stop', phase: 'Skipped', completionTime: '2027-01-01T00:00:00Z' },
    ...more,
  }) as Step;
const write = (operation: string, kind: string, fields = 'metadata: { name: web }'): Partial<Action> => ({
  type: 'KubernetesResource',
  resource: { operation, manifest: `{ apiVersion: v1, kind: ${kind}, ${fields} }` },
});

describe('the steps of an automatic catch-up [S9.20]', () => {
  it.each([
    write('Patch', 'Deployment', 'spec: { replicas: 0 }'),
    write(
      'Patch',
      'Deployment',
      'metadata: { name: "{{ .outputs.find.values.name }}" }, spec: { replicas: 0 }',
    ),
    write('Patch', 'Deployment', 'spec: { replicas: {{ .params.none }} }'),
    write('Patch', 'CronJob', 'spec: { suspend: true }'),
    write('Patch', 'Application', 'spec: { syncPolicy: { automated: { enabled: false } } }'),
    write('Patch', 'ScaledObject', 'metadata: { annotations: { autoscaling.keda.sh/paused: "true" } }'),
    write('Delete', 'Deployment'),
    { type: 'HTTP', accept: ['NoRollback'], emergency: { catchUp: true } },
    { type: 'Exec', emergency: { catchUp: true } },
    { type: 'Job', emergency: { catchUp: true } },
  ])('include %j', (action) => {
    expect(findStepObstacle(stepOf(action), [])).toBeUndefined();
  });

  it.each([
    [stepOf(write('Delete', 'PersistentVolumeClaim')), 'may delete data'],
    [stepOf({ ...write('Delete', 'Namespace'), emergency: { catchUp: true } }), 'may delete data'],
    [stepOf({ ...write('Delete', 'StatefulSet'), accept: ['DeletesData:shop/db'] }), 'destructive'],
    [
      stepOf({ type: 'Exec' }, { status: { name: 'x', outputs: { unaccepted: ['DeletesData:a/b'] } } }),
      'destructive',
    ],
    [stepOf({ type: 'HTTP' }, { isInFinally: true }), 'finally'],
    [stepOf(write('Patch', 'Deployment', 'spec: { replicas: 1 }')), 'catchUp: true'],
    [stepOf(write('Patch', 'Deployment', 'spec: { replicas: {{ .params.some }} }')), 'catchUp: true'],
    [stepOf(write('Patch', 'CronJob', 'spec: { suspend: false }')), 'catchUp: true'],
    [stepOf(write('Patch', 'Database', 'spec: { replicas: 0, role: primary }')), 'catchUp: true'],
    [stepOf(write('Delete', 'NetworkPolicy')), 'catchUp: true'],
    [stepOf(write('Create', 'Backup')), 'catchUp: true'],
    [stepOf(write('Apply', 'Job')), 'catchUp: true'],
    [stepOf({ type: 'Job' }), 'catchUp: true'],
    [stepOf({ type: 'HTTP' }), 'catchUp: true'],
    [stepOf({ type: 'Exec' }), 'catchUp: true'],
  ])('exclude case %#', (step, why) => {
    expect(findStepObstacle(step, [])).toContain(why);
  });

  it('exclude a request whose host answered a later step, but not an earlier one', () => {
    const fence = stepOf({ type: 'HTTP', emergency: { catchUp: true } }, { host: 'db' });
    const answered = (completionTime: string) =>
      stepOf({}, { host: 'db', status: { name: 'check', phase: 'Succeeded', completionTime } });
    expect(findStepObstacle(fence, [answered('2027-01-01T00:00:09Z')])).toContain('new site');
    expect(findStepObstacle(fence, [answered('2026-12-31T23:59:59Z')])).toBeUndefined();
  });

  it('exclude those of an earlier release and of a copy', () => {
    const status = { phase: 'Succeeded', temporal: { revision: 5, workflowId: `dr/${UID.slice(0, 8)}` } };
    expect(findRunObstacle(runOf(status))).toBeUndefined();
    expect(findRunObstacle(runOf({ ...status, continues: { parts: [] } }))).toContain('earlier release');
    const copy = { uid: 'other', annotations: { [ANNOTATIONS.stamp]: UID } };
    expect(findRunObstacle(runOf(status, copy))).toContain('a copy');
  });
});

describe('the checks that must pass again [S9.21]', () => {
  const time = (second: number): string => `2027-01-01T00:00:0${second}Z`;
  const ran = (second: number, action: Partial<Action>, more: Partial<Step> = {}, status = {}): Step =>
    stepOf(action, {
      run: runOf({}),
      isRead: true,
      status: { name: 'x', type: action.type, phase: 'Succeeded', completionTime: time(second), ...status },
      ...more,
    });
  const [GET, WAIT] = [{ type: 'HTTP' }, { type: 'Wait', wait: { for: { apiVersion: 'v1', kind: 'Pod' } } }];
  const silent = { phase: 'Skipped', unreachable: {} };
  const start = ran(2, write('Patch', 'Deployment'), { isRead: false });

  it('are all that follow the first write, whatever comes after them', () => {
    const checks = [
      ran(3, GET, { host: 'dns', address: 'dns' }),
      ran(3, { type: 'Exec' }),
      ran(3, { type: 'HTTP', http: { method: 'POST', until: 'true' } }, { isRead: false }),
      ran(3, GET, { isOwed: true }, { phase: 'Skipped' }),
      ran(3, WAIT, { address: 'new' }),
      ran(9, WAIT, { isInFinally: true }),
    ];
    const others = [
      ran(1, GET),
      ran(3, WAIT, { address: 'old' }),
      ran(4, { type: 'Wait', wait: { duration: '1s' } }),
      ran(4, { type: 'Notify' }),
      ran(5, { type: 'HTTP' }, { isRead: false }),
      ran(5, { type: 'HTTP' }, { isRead: false, isOwed: true, host: 'dns', address: 'dns' }, silent),
      ran(5, {}, { isRead: false, isOwed: true, address: 'old' }, silent),
      ran(5, {}, { isRead: false, isOwed: true, address: 'new' }, { phase: 'Skipped' }),
    ];
    expect(listChecks([start, ...checks, ...others])).toEqual(checks);
  });

  it('include one that came before a repeat of that write', () => {
    const repeated = ran(
      5,
      start.action,
      { isRead: false },
      { earlierAttempts: [{ completionTime: time(2) }] },
    );
    expect(listChecks([repeated, ran(3, GET)])).toHaveLength(1);
  });
});

it('doubts a change that is not read back, unless it cannot have switched the traffic [S9.21]', () => {
  const unread = ({ resource }: Partial<Action>, more = {}): Step =>
    stepOf(
      { type: 'KubernetesResource', resource: { manifest: '', ...resource, readBack: false, ...more } },
      { status: { name: 'x', phase: 'Succeeded' } },
    );
  const traffic = unread(write('Patch', 'ConfigMap', 'data: { site: west }'));
  const others = [
    unread(write('Patch', 'Kustomization', 'spec: { suspend: true }')),
    unread(write('Patch', 'CronJob'), { subresource: 'status' }),
    unread(write('Create', 'Restore')),
  ];
  expect(listUnreadChanges([traffic, ...others])).toEqual([traffic]);
});

it('takes a passed check as evidence only beside a write that holds [S9.21]', () => {
  const holds: Reading = { execution: 'failover', at: '0/0/0', name: 'promote', result: 'Holds' };
  const checks = toReadings([{ ...holds, shows: 'passedCheck' }]);
  expect(decideEvidence(toReadings([]), checks)).toMatchObject({ kind: 'doubt', isFinal: true });
  expect(decideEvidence(toReadings([holds]), toReadings([]))).toMatchObject({ kind: 'doubt', isFinal: true });
  expect(decideEvidence(toReadings([holds]), checks).kind).toBe('live');
});

it('gives all parts of a chain the same names, which are valid label values [S9.22]', () => {
  const first = runOf({}, { name: 'x'.repeat(200) });
  const next = runOf({ continues: { parts: [first.metadata] } }, { uid: 'other' });
  expect(listCatchUpNames(next)).toEqual(listCatchUpNames(first));
  expect(listCatchUpNames(first).map(({ length }) => length)).toEqual([63, 63, 63, 63, 63]);
});
