import { describe, expect, it } from 'vitest';
import { createTriggerTestWorld, unreachableError } from '../testing/triggers.js';
import type { TriggerTestWorld } from '../testing/triggers.js';
import type { AlertGroup } from './alerts.js';
import { createRateLimit } from './rate-limit.js';
import { receiveAlarm } from './receive.js';

const NOW = '2027-01-03T12:00:00Z';
type Alert = AlertGroup['alerts'][number];

const createWorld = (): TriggerTestWorld =>
  createTriggerTestWorld(
    {
      planRef: 'p',
      runMode: 'Emergency',
      alarm: { matchLabels: { alertname: 'SiteDown' }, paramsFrom: [{ name: 'from', label: 'site' }] },
      approval: { approvers: { groups: ['on-duty'] } },
    },
    NOW,
  );

/** An alert that began this many minutes after 11:00. */
const alert = (
  minute: number,
  labels: object = { site: 'a' },
  status: Alert['status'] = 'firing',
): Alert => ({
  status,
  labels: { alertname: 'SiteDown', ...labels },
  startsAt: new Date(Date.parse('2027-01-03T11:00:00Z') + minute * 60_000).toISOString(),
});
const resolved = (minute: number): Alert => alert(minute, undefined, 'resolved');

const send = (test: TriggerTestWorld, alerts: Alert[], group: Partial<AlertGroup> = {}) =>
  receiveAlarm(
    test.startReplica(),
    { namespace: 'ns', name: 't' },
    { version: '4', groupKey: 'sites', status: 'firing', alerts, ...group },
  );

function setStatus(test: TriggerTestWorld, status: object): void {
  test.world.put({ ...test.execution(test.created.at(-1)!), status });
}

describe('a firing alert', () => {
  it('is proposed once, with the labels of the oldest match as parameters [O8.3]', async () => {
    const test = createWorld();
    const alerts = [alert(9, { site: 'b' }), alert(1, { alertname: 'Other' }), resolved(2), alert(5)];
    const { status, execution } = await send(test, alerts);
    expect([status, test.created]).toEqual([202, [execution]]);
    expect(test.execution(execution!).spec).toMatchObject({
      runMode: 'Emergency',
      params: [{ name: 'from', value: 'a' }],
      approval: { approvers: { groups: ['on-duty'] } },
      reason: expect.stringContaining('alert {alertname=SiteDown, site=a}'),
    });
    expect(await send(test, alerts)).toMatchObject({ status: 200, reason: 'Duplicate', execution });
    test.world.remove('DRPlanExecution', execution!);
    expect(await send(test, [alert(20)])).toMatchObject({ status: 202 });
    expect(await send(test, alerts)).toMatchObject({ status: 200, reason: 'Duplicate' });
  });

  it('yields one proposal if several arrive at once [O8.3]', async () => {
    const test = createWorld();
    const replies = await Promise.all([1, 2, 3, 4].map((minute) => send(test, [alert(minute)])));
    expect(replies.filter(({ status }) => status === 202)).toHaveLength(1);
    expect(test.created).toHaveLength(1);
    expect(await send(test, [alert(5)])).toMatchObject({ status: 200, reason: 'ProposalOpen' });
  });

  it('waits for the cooldown after a decision, even if the proposal was deleted [O8.3]', async () => {
    const test = createWorld();
    const { execution } = await send(test, [alert(1)]);
    setStatus(test, { phase: 'Failed', approval: { decisionTime: NOW } });
    expect(await send(test, [alert(2)])).toMatchObject({ status: 200, reason: 'Cooldown' });
    await test.reconcile();
    test.world.remove('DRPlanExecution', execution!);
    test.setTime('2027-01-03T12:59:00Z');
    expect((await send(test, [alert(2)])).message).toContain('spec.alarm.cooldown ends in 1m0s');
    expect(test.events.at(-1)).toMatchObject({ type: 'Warning', reason: 'AlarmNotProposed' });
    test.setTime('2027-01-03T13:00:00Z');
    expect(await send(test, [alert(2)])).toMatchObject({ status: 202 });
  });

  it('has no cooldown after a proposal that expired [O8.3]', async () => {
    const test = createWorld();
    await send(test, [alert(1)]);
    setStatus(test, { phase: 'Failed', reason: 'ApprovalExpired', approval: {} });
    expect(await send(test, [alert(2)])).toMatchObject({ status: 202 });
  });

  it.each([
    [{}, 'is nothing; it sets parameter "from", so it must have a value'],
    [
      { site: '{{ .params.token }}' },
      'is "{{ .params.token }}"; it sets parameter "from", so it must be a plain',
    ],
    [{ site: '$(params.token)' }, 'must be a plain value'],
    [{ site: 'a\u001b[2Jb' }, 'is "a\\u001b[2Jb"; it sets parameter "from", so it must not contain control'],
    [{ site: 'x'.repeat(10_000) }, 'must have at most 1024 characters'],
  ])(
    'is refused, and changes nothing, if a copied label is unusable: case %# [O8.3]',
    async (labels, message) => {
      const test = createWorld();
      const before = test.trigger();
      const reply = await send(test, [alert(1, labels)]);
      expect(reply).toMatchObject({ status: 400, message: expect.stringContaining(message) });
      expect(reply.message).toMatch(/^body\.alerts\[0\]\.labels\.site: /);
      expect([test.created, test.trigger()]).toEqual([[], before]);
    },
  );

  it('keeps other labels as short, printable text [O8.3]', async () => {
    const test = createWorld();
    const { execution } = await send(test, [
      alert(1, { site: 'a', note: `\u001b[31m<b>${'x'.repeat(10_000)}` }),
    ]);
    expect(test.execution(execution!).spec.reason).toMatch(/note=<b>x{100,300}…\}, firing since /);
  });

  it('creates nothing for an inactive trigger [O8.3] [O8.5]', async () => {
    const test = createWorld();
    test.denied.add('execute');
    expect(await send(test, [alert(1)])).toMatchObject({ status: 200, reason: 'NotAuthorized' });
    expect(test.created).toEqual([]);
  });
});

describe('a crash', () => {
  it('between recording the alarm and creating its proposal is repaired by the retry [O11.3]', async () => {
    const test = createWorld();
    test.failNextCreate();
    await expect(send(test, [alert(1)])).rejects.toThrow('connection refused');
    expect([test.created, test.trigger().status?.lastFiring?.result]).toEqual([[], 'Creating']);
    expect(await send(test, [alert(2)])).toMatchObject({ status: 503, reason: 'Busy' });
    const { status, execution } = await send(test, [alert(1)]);
    expect([status, test.created]).toEqual([202, [execution]]);
    expect(test.trigger().status?.lastFiring).toMatchObject({ result: 'Created', execution });
  });

  it('without a retry blocks other alerts for one minute only [O11.3]', async () => {
    const test = createWorld();
    test.failNextCreate();
    await expect(send(test, [alert(1)])).rejects.toThrow('connection refused');
    test.setTime('2027-01-03T12:01:00Z');
    expect(await send(test, [alert(2)])).toMatchObject({ status: 202 });
  });

  it('after the creation leads to no second proposal [O11.3]', async () => {
    const test = createWorld();
    test.world.once('patch', 'DRTrigger', () => undefined);
    test.world.once('patch', 'DRTrigger', () => Promise.reject(unreachableError()));
    await expect(send(test, [alert(1)])).rejects.toThrow('connection refused');
    test.setTime('2027-01-03T12:05:00Z');
    expect(await send(test, [alert(2)])).toMatchObject({ reason: 'ProposalOpen' });
    const { execution } = await send(test, [alert(1)]);
    expect([test.created, test.trigger().status?.lastFiring?.result]).toEqual([[execution], 'Created']);
  });
});

describe('a group without a firing match', () => {
  it('cancels its undecided proposal, even if the trigger is suspended [O8.3]', async () => {
    const test = createWorld();
    const { execution } = await send(test, [alert(5)]);
    test.edit({ suspend: true });
    expect(await send(test, [resolved(5)], { status: 'resolved' })).toMatchObject({ status: 200, execution });
    expect(test.execution(execution!).status).toMatchObject({ phase: 'Cancelled', reason: 'AlarmResolved' });
    expect(test.execution(execution!).metadata.finalizers).toEqual([]);
  });

  it.each<[string, Alert[], Partial<AlertGroup>, object]>([
    ['another group', [resolved(5)], { groupKey: 'other' }, {}],
    ['an earlier incident', [resolved(1)], {}, {}],
    ['a truncated group', [resolved(5)], { truncatedAlerts: 3 }, {}],
    ['a group with another firing match', [resolved(5), alert(6)], {}, {}],
    ['an approved proposal', [resolved(5)], {}, { approval: { decisionTime: NOW } }],
  ])('cancels nothing for %s [O8.3]', async (_, alerts, group, status) => {
    const test = createWorld();
    const { execution } = await send(test, [alert(5)]);
    setStatus(test, { phase: 'Pending', ...status });
    expect(await send(test, alerts, group)).toMatchObject({ status: 200 });
    expect(test.execution(execution!).status?.phase).toBe('Pending');
  });
});

it('limits the requests of each sender separately [O8.3]', () => {
  const clock = { now: 0 };
  const allows = createRateLimit(20, () => clock.now);
  const countAllowed = (sender: string): number =>
    Array.from({ length: 50 }).filter(() => allows(sender)).length;
  expect([countAllowed('a'), countAllowed('b')]).toEqual([20, 20]);
  clock.now = 500;
  expect(countAllowed('a')).toBe(10);
});
