import { describe, expect, it } from 'vitest';
import { createTriggerTestWorld, unreachableError } from '../testing/triggers.js';
import type { TriggerTestWorld } from '../testing/triggers.js';
import { parseAlertGroup, type AlertGroup } from './alerts.js';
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

const sendOther = (test: TriggerTestWorld) => send(test, [alert(7, { site: 'b' })], { groupKey: 'other' });

function setStatus(test: TriggerTestWorld, status: object): void {
  test.world.put({ ...test.execution(test.created.at(-1)!), status });
}

const decided = (decision: string) => ({ decisionTime: NOW, quorum: 1, answers: [{ decision }] });

describe('a firing alert', () => {
  it('is proposed once, with the labels of the oldest match as parameters [O8.3]', async () => {
    const test = createWorld();
    const alerts = [
      alert(9, { site: 'a', node: 'n' }),
      alert(1, { alertname: 'Other' }),
      alert(2, { site: 'c' }, 'resolved'),
      alert(5),
    ];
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
    expect(await send(test, alerts)).toMatchObject({ status: 200, reason: 'Duplicate' });
    expect(await send(test, [alert(20)])).toMatchObject({ status: 202 });
  });

  it('yields one proposal if several arrive at once [O8.3]', async () => {
    const test = createWorld();
    const replies = await Promise.all([1, 2, 3, 4].map((minute) => send(test, [alert(minute)])));
    expect(replies.filter(({ status }) => status === 202)).toHaveLength(1);
    expect(test.created).toHaveLength(1);
    expect(await sendOther(test)).toMatchObject({ status: 200, reason: 'ProposalOpen' });
  });

  it('waits for the cooldown after an approval, even if the proposal was deleted [O8.3]', async () => {
    const test = createWorld();
    const { execution } = await send(test, [alert(1)]);
    setStatus(test, { phase: 'Failed', approval: decided('Approve') });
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
    setStatus(test, { phase: 'Failed', reason: 'ApprovalExpired', approval: { quorum: 1, answers: [] } });
    expect(await send(test, [alert(2)])).toMatchObject({ status: 202 });
  });

  it.each([false, true])(
    'is proposed right after a rejection, if it is new (deleted: %s) [O8.3]',
    async (isDeleted) => {
      const test = createWorld();
      const { execution } = await send(test, [alert(1)]);
      setStatus(test, { phase: 'Failed', reason: 'Rejected', approval: decided('Reject') });
      await test.reconcile();
      if (isDeleted) test.world.remove('DRPlanExecution', execution!);
      expect(await send(test, [alert(1)])).toMatchObject({ status: 200, reason: 'Duplicate' });
      expect(await send(test, [alert(20)])).toMatchObject({ status: 202 });
      expect(test.created).toHaveLength(2);
    },
  );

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

describe('the alerts of a group', () => {
  const b = alert(9, { site: 'b' });
  const proposals = (test: TriggerTestWorld) =>
    test.created
      .map((name) => test.execution(name))
      .map(({ spec, status }) => `${spec.params?.[0]?.value} ${status?.reason ?? 'open'}`);

  it.each<[string, Alert[][], string[]]>([
    ['one that returns', [[alert(1)], [resolved(1)], [alert(1)]], ['a AlarmResolved', 'a open']],
    ['one that follows a recovered site', [[alert(1)], [resolved(1), b]], ['a AlarmResolved', 'b open']],
    ['one that is silenced', [[b], [alert(1)]], ['b AlarmResolved', 'a open']],
    ['one behind an unusable alert', [[alert(1, {}), b]], ['b open']],
    [
      'one of two with the same parameters',
      [[alert(1)], [resolved(1), alert(2, { site: 'a', node: 'n' })]],
      ['a open'],
    ],
    ['1,000', [Array.from({ length: 1000 }, (_, n) => alert(1, { site: 'a', node: `n${n}` }))], ['a open']],
  ])('are handled one by one: %s [O8.3]', async (_, deliveries, expected) => {
    const test = createWorld();
    for (const alerts of deliveries) await send(test, alerts);
    expect(proposals(test)).toEqual(expected);
  });

  it('wait visibly behind an open proposal, until it is rejected [O8.3]', async () => {
    const test = createWorld();
    await send(test, [alert(1), b]);
    expect(test.events.at(-1)?.message).toContain('waiting: alert {alertname=SiteDown, site=b}');
    setStatus(test, { phase: 'Failed', reason: 'Rejected', approval: decided('Reject') });
    await send(test, [alert(1), b]);
    expect(proposals(test)).toEqual(['a Rejected', 'b open']);
  });
});

describe('a crash', () => {
  it('between recording the alarm and creating its proposal is repaired by the retry [O11.3]', async () => {
    const test = createWorld();
    test.failNextCreate();
    await expect(send(test, [alert(1)])).rejects.toThrow('connection refused');
    expect([test.created, test.trigger().status?.lastFiring?.result]).toEqual([[], 'Creating']);
    expect(await sendOther(test)).toMatchObject({ status: 503, reason: 'Busy' });
    const { status, execution } = await send(test, [alert(1)]);
    expect([status, test.created]).toEqual([202, [execution]]);
    expect(test.trigger().status?.lastFiring).toMatchObject({ result: 'Created', execution });
  });

  it('without a retry blocks other alerts for one minute only [O11.3]', async () => {
    const test = createWorld();
    test.failNextCreate();
    await expect(send(test, [alert(1)])).rejects.toThrow('connection refused');
    test.setTime('2027-01-03T12:01:00Z');
    expect(await sendOther(test)).toMatchObject({ status: 202 });
  });

  it('after the creation leads to no second proposal [O11.3]', async () => {
    const test = createWorld();
    // The first two writes record the alert and claim its proposal.
    test.world.once('patch', 'DRTrigger', () => undefined);
    test.world.once('patch', 'DRTrigger', () => undefined);
    test.world.once('patch', 'DRTrigger', () => Promise.reject(unreachableError()));
    await expect(send(test, [alert(1)])).rejects.toThrow('connection refused');
    test.setTime('2027-01-03T12:05:00Z');
    expect(await sendOther(test)).toMatchObject({ reason: 'ProposalOpen' });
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
    ['another alert', [alert(5, { site: 'b' }, 'resolved')], { groupKey: 'other' }, {}],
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

it.each([
  ['1', true],
  ['4', true],
  ['3', false],
])('reads a body of version %s: %s', (version, ok) => {
  const body = { version, groupKey: 'sites', status: 'firing', alerts: [alert(7, { site: 'b' })], orgId: 1 };
  expect(parseAlertGroup(JSON.stringify(body)).ok).toBe(ok);
});
