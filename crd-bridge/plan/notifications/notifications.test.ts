import { afterEach, describe, expect, it, vi } from 'vitest';
import { NOTIFICATION_EVENTS } from '../../../api/plan/schema/notifications.js';
import type { PlanNotification } from '../../../api/plan/schema/notifications.js';
import type { ActionStatus, DRPlanExecutionSpec, DRPlanExecutionStatus } from '../../../api/plan/types.js';
import { checkNotifications } from '../../../api/plan/validate/notifications.js';
import type { NotificationInput } from '../../../workflows/plan/contract/notification.js';
import { refOf } from '../../core/object-ref.js';
import { createInMemoryReplica } from '../testing/replicas.js';
import { createPlanTestWorld, seedPlanAndExecution } from '../testing/world.js';
import { withNotifications } from './notifying-writer.js';
import { listRunOccurrences } from './occurrences.js';

const ENTRY: PlanNotification = {
  name: 'ops',
  events: [...NOTIFICATION_EVENTS],
  notify: { type: 'Webhook', url: 'https://ops.example/hook' },
};
const RUNNING: DRPlanExecutionStatus = { phase: 'Running', temporal: { workflowId: 'w' } };

afterEach(() => void vi.useRealTimers());

describe('the events of a run [O8.6]', () => {
  const occurrencesOf = (
    before: DRPlanExecutionStatus,
    after: DRPlanExecutionStatus,
    spec: Partial<DRPlanExecutionSpec> = {},
  ) =>
    listRunOccurrences(
      {
        metadata: { name: 'e', namespace: 'ns' },
        spec: { planRef: 'p', operationType: 'Execute', ...spec },
        status: before,
      },
      { ...before, ...after },
    );
  const eventsOf = (...args: Parameters<typeof occurrencesOf>): string[] =>
    occurrencesOf(...args).map(({ event }) => event);
  const withActions = (...actions: ActionStatus[]): DRPlanExecutionStatus => ({
    ...RUNNING,
    stageStatuses: [
      {
        name: 's',
        phase: 'Running',
        workflowExecutions: actions.map((action) => ({
          workflowRef: { name: 'w' },
          phase: 'Running',
          actionStatuses: [action],
        })),
      },
    ],
  });
  const failed = (round: number): ActionStatus => ({
    name: 'a',
    phase: 'Failed',
    reason: 'Timeout',
    message: 'canary',
    round,
  });
  const waiting = (...actions: ActionStatus[]) => ({ ...withActions(...actions), waitingFor: 'Failure' });

  it('are its start and its end, but not for a preview or a restored copy', () => {
    expect(eventsOf({}, RUNNING)).toEqual(['RunStarted']);
    expect(eventsOf(RUNNING, { message: 'progress' })).toEqual([]);
    for (const phase of ['Succeeded', 'Failed', 'Cancelled'])
      expect(eventsOf(RUNNING, { phase })).toEqual([`Run${phase}`]);
    expect(eventsOf({}, { phase: 'Failed', reason: 'PlanBusy' })).toEqual(['RunFailed']);
    expect(eventsOf({ phase: 'Failed' }, { undone: ['0/0/0'] })).toEqual([]);
    expect(eventsOf({}, RUNNING, { runMode: 'Preview' })).toEqual([]);
    expect(eventsOf({}, { phase: 'Failed', reason: 'RestoredCopy' })).toEqual([]);
  });

  it("include each new wait once, without the action's message", () => {
    expect(occurrencesOf(RUNNING, waiting(failed(0)))).toEqual([
      {
        event: 'RunWaiting',
        key: 'failure/0/0/0/0',
        summary:
          'Planned run ns/e of plan p waits for a retry, skip or abort: action "a" failed with Timeout',
      },
    ]);
    expect(eventsOf(waiting(failed(0)), waiting(failed(0), failed(0)))).toEqual([]);
    expect(eventsOf(waiting(failed(0)), waiting(failed(1)))).toEqual(['RunWaiting']);
    expect(eventsOf({}, { waitingFor: 'Proposal' })).toEqual(['RunWaiting']);
  });

  it('include a request with its user and reason, but not its parameters', () => {
    const request = {
      id: '1',
      verb: 'retry',
      at: '0/0',
      user: 'alice',
      verified: true,
      time: '',
      result: 'Applied' as const,
    };
    const interventions = [{ ...request, reason: `\x1b[31m${'x'.repeat(10_000)}`, params: { to: 'canary' } }];
    const [found] = occurrencesOf(RUNNING, { interventions });
    expect(found?.summary).toMatch(/: retry at 0\/0 by alice was applied: x{1000,1500}…$/);
    expect(eventsOf({ ...RUNNING, interventions }, {})).toEqual([]);
  });

  it('include objectives and the leftovers of a drill', () => {
    const rto = (state: string) => ({ objectives: { rto: { target: '1m', state } } });
    expect(eventsOf({ ...RUNNING, ...rto('OnTrack') }, rto('AtRisk'))).toEqual(['ObjectiveAtRisk']);
    expect(eventsOf({ ...RUNNING, ...rto('AtRisk') }, rto('Missed'))).toEqual(['ObjectiveMissed']);
    const conditions = [
      {
        type: 'CleanedUp',
        status: 'False' as const,
        reason: 'DrillLeftovers',
        message: '',
        lastTransitionTime: '',
      },
    ];
    expect(eventsOf(RUNNING, { phase: 'Failed', conditions })).toEqual(['DrillLeftovers', 'RunFailed']);
  });
});

describe('a status write with an event [O8.6]', () => {
  function setUp(notifications: PlanNotification[] | undefined) {
    const world = createPlanTestWorld();
    seedPlanAndExecution(world);
    world.put({ ...world.plan(), spec: { ...world.plan().spec, notifications } });
    world.put({ ...world.execution(), status: RUNNING });
    const starts: NotificationInput[] = [];
    const events: string[] = [];
    const temporal = { isDown: false };
    const addReplica = () => {
      const { deps } = createInMemoryReplica(world);
      const writer = withNotifications(deps.writer, {
        ...deps,
        events: { ...deps.events, record: (_, { reason }) => void events.push(reason) },
        plans: deps.caches.plans,
        defaultAccount: undefined,
        workflows: {
          start({ input }) {
            if (temporal.isDown) return Promise.reject(new Error('unavailable'));
            starts.push(input as NotificationInput);
            return Promise.resolve({ kind: 'exists' });
          },
        },
      });
      return () =>
        writer.status(deps.caches.executions, refOf(world.execution()), ({ status }) =>
          status?.phase === 'Running' ? { ...status, phase: 'Failed' } : undefined,
        );
    };
    return { world, starts, events, temporal, addReplica, fail: addReplica() };
  }

  it('starts one workflow for each entry that wants the event', async () => {
    const { world, starts, fail } = setUp([
      ENTRY,
      { ...ENTRY, name: 'planned', runModes: ['Planned'] },
      { ...ENTRY, name: 'drills', runModes: ['Drill'] },
      { ...ENTRY, name: 'good-news', events: ['RunSucceeded'] },
    ]);
    await fail();
    expect([world.execution().status?.phase, starts.map(({ entry }) => entry)]).toEqual([
      'Failed',
      ['ops', 'planned'],
    ]);
    expect(new Set(starts.map(({ workflowId }) => workflowId)).size).toBe(2);
  });

  it('uses the same workflow ID when the write is repeated after a crash [O11.3]', async () => {
    const { world, starts, fail, addReplica } = setUp([ENTRY]);
    world.once('patch', 'DRPlanExecution', () => Promise.reject(new Error('crash')));
    await expect(fail()).rejects.toThrow('crash');
    expect([starts.length, world.execution().status?.phase]).toEqual([1, 'Running']);
    await addReplica()();
    expect(starts.map(({ workflowId }) => workflowId)).toEqual([
      starts[0]?.workflowId,
      starts[0]?.workflowId,
    ]);
  });

  it('sends nothing on the basis of a stale cache', async () => {
    const { world, starts, fail } = setUp([ENTRY]);
    world.put({ ...world.execution(), status: { ...RUNNING, phase: 'Succeeded' } });
    await fail();
    expect(starts).toEqual([]);
  });

  it.each([
    [60_000, 1, []],
    [16 * 60_000, 0, ['NotDelivered']],
  ])('waits one second for a Temporal that is down for %i ms', async (downMs, count, expected) => {
    vi.useFakeTimers();
    const { world, starts, events, temporal, fail } = setUp([ENTRY]);
    temporal.isDown = true;
    await Promise.all([fail(), vi.advanceTimersByTimeAsync(1000)]);
    expect(world.execution().status?.phase).toBe('Failed');
    await vi.advanceTimersByTimeAsync(downMs);
    temporal.isDown = false;
    await vi.advanceTimersByTimeAsync(30_000);
    expect([starts.length, events]).toEqual([count, expected]);
  });

  it('makes no additional request for a plan without notifications', async () => {
    const { world, fail } = setUp(undefined);
    world.once('get', 'DRPlanExecution', () => Promise.reject(new Error('an additional read')));
    expect((await fail()).kind).toBe('written');
  });
});

describe('spec.notifications [O8.6]', () => {
  const problemsOf = (...entries: Partial<PlanNotification>[]): string[] =>
    checkNotifications(entries.map((entry) => ({ ...ENTRY, ...entry }))).map(
      ({ path, message }) => `${path}: ${message}`,
    );

  it('accepts the names of the plan and the execution in a template', () => {
    expect(problemsOf({ notify: { ...ENTRY.notify, template: '{{ .planName }} $(executionName)' } })).toEqual(
      [],
    );
  });

  it.each<[Partial<PlanNotification>[], string]>([
    [[{}, {}], 'spec.notifications[1].name'],
    [
      [{ notify: { ...ENTRY.notify, template: '$(params.to)' } }],
      '[0].notify.template: contains "$(params.to)"',
    ],
    [
      [{ notify: { type: 'Webhook', url: 'https://ops.example/$(outputs.a.b)' } }],
      '[0].notify.url: contains',
    ],
    [
      [{ notify: { type: 'Slack', url: 'https://chat.example/hook' } }],
      'store it in a Secret and use urlFrom',
    ],
    [[{ notify: { type: 'Webhook' } }], 'has neither of url and urlFrom'],
  ])('rejects %j', (entries, message) => {
    expect(problemsOf(...entries)).toEqual([expect.stringContaining(message)]);
  });
});
