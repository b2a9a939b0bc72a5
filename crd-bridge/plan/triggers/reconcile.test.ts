import { describe, expect, it } from 'vitest';
import { ANNOTATIONS } from '../../../api/core/group.js';
import { createSealer, newSealKey, parseSealKeys } from '../../../api/core/seal.js';
import type { SealKeys } from '../../../api/core/seal.js';
import type { DRTriggerSpec } from '../../../api/plan/schema/trigger.js';
import { TRIGGER_LABEL } from '../../../api/plan/triggers/names.js';
import { createTriggerTestWorld, unreachableError } from '../testing/triggers.js';
import type { TriggerTestWorld } from '../testing/triggers.js';
import { stampEditor, verifyEditor } from './editor.js';
import { reconcileTrigger } from './reconcile.js';

/** Sundays at 03:00 in Berlin, which is 02:00 UTC in winter. */
const WEEKLY: DRTriggerSpec = {
  planRef: 'p',
  runMode: 'Drill',
  schedule: { cron: '0 3 * * 0', timeZone: 'Europe/Berlin' },
};
const DUE = '2027-01-03T02:00:00Z';
const NEXT_WEEK = '2027-01-10T02:00:00Z';
const NAME = 't-202701030200';

/** A trigger that was reconciled an hour before it is due, with the clock at `time`. */
async function scheduledAt(time: string, spec: Partial<DRTriggerSpec> = {}): Promise<TriggerTestWorld> {
  const test = createTriggerTestWorld({ ...WEEKLY, ...spec }, '2027-01-03T01:00:00Z');
  await test.reconcile();
  test.setTime(time);
  return test;
}

function lockPlan({ world }: TriggerTestWorld, field: string, name: string): void {
  const plan = world.plan();
  world.put({ ...plan, status: { ...plan.status, [field]: { name } } });
}

describe('a schedule', () => {
  it('waits for its time, and then creates one fenced drill for the editor [O8.1] [O8.2] [O8.5]', async () => {
    const test = await scheduledAt('2027-01-03T01:59:00Z');
    expect(await test.reconcile()).toBe(60_000);
    expect(test.trigger().status).toMatchObject({
      nextTime: DUE,
      conditions: [
        { type: 'Active', status: 'True', reason: 'Scheduled', message: 'acts as user "alice"' },
        { type: 'PlanRunnable', status: 'True' },
      ],
    });
    expect(test.created).toEqual([]);

    test.setTime(DUE);
    await test.reconcile();
    await test.reconcile();
    expect(test.created).toEqual([NAME]);
    const { metadata, spec } = test.execution(NAME);
    expect(spec).toMatchObject({ planRef: 'p', runMode: 'Drill' });
    expect(metadata.labels?.[TRIGGER_LABEL]).toBe('t');
    expect(metadata.ownerReferences).toBeUndefined();
    expect(metadata.annotations).toMatchObject({
      [ANNOTATIONS.requestedBy]: 'alice',
      [ANNOTATIONS.authorizedAs]: 'system:serviceaccount:ns:runner',
    });
    expect(test.trigger().status).toMatchObject({
      nextTime: NEXT_WEEK,
      lastFiring: { key: '202701030200', time: DUE, result: 'Created', execution: NAME },
    });
  });

  it('creates one execution when two replicas fire at once [O8.2]', async () => {
    const test = await scheduledAt(DUE);
    await Promise.all([test.reconcile(), test.reconcile()]);
    expect(test.created).toEqual([NAME]);
    expect(test.trigger().status?.lastFiring?.result).toBe('Created');
  });

  it('does not return to an occurrence when the clock steps back [O8.2]', async () => {
    const test = await scheduledAt(DUE);
    await test.reconcile();
    test.setTime('2027-01-03T01:59:59Z');
    await test.reconcile();
    expect(test.trigger().status?.nextTime).toBe(NEXT_WEEK);
  });

  it('does not fire from a stale cache [O8.2]', async () => {
    const test = await scheduledAt(DUE);
    const stale = test.trigger();
    test.edit({ suspend: true });
    await reconcileTrigger(test.startReplica(), stale);
    expect(test.created).toEqual([]);
    expect(test.trigger().status?.nextTime).toBeUndefined();
  });

  it.each([
    ['at once', '2027-01-03T02:00:05Z'],
    ['after catchUp has passed', '2027-01-03T09:00:00Z'],
  ])('records the execution that a crashed bridge created, %s [O11.3]', async (_, restart) => {
    const test = await scheduledAt(DUE);
    test.world.once('patch', 'DRTrigger', () => Promise.reject(unreachableError()));
    await expect(test.reconcile()).rejects.toThrow('connection refused');
    expect([test.created, test.trigger().status?.lastFiring]).toEqual([[NAME], undefined]);
    lockPlan(test, 'currentDrill', NAME);
    test.setTime(restart);
    await test.reconcile();
    expect(test.created).toEqual([NAME]);
    expect(test.trigger().status).toMatchObject({ nextTime: NEXT_WEEK, lastFiring: { result: 'Created' } });
    expect(test.events.map(({ reason }) => reason)).toEqual(['Fired']);
  });

  const takeName = ({ world }: TriggerTestWorld) =>
    world.put({ kind: 'DRPlanExecution', metadata: { name: NAME, namespace: 'ns' } });
  it.each<[string, string, (test: TriggerTestWorld) => unknown]>([
    ['is busy with execution "real"', DUE, (test) => lockPlan(test, 'currentExecution', 'real')],
    ['is busy with execution "other"', DUE, (test) => lockPlan(test, 'currentDrill', 'other')],
    ['10m1s late, and spec.schedule.catchUp allows 10m0s', '2027-01-03T02:10:01Z', () => undefined],
    ['user "alice" may not drill plan "ns/p"', DUE, ({ denied }) => denied.add('drill')],
    ['was not created by this trigger', DUE, takeName],
  ])('skips a firing and reports: %s [O8.1] [O8.2]', async (message, time, arrange) => {
    const test = await scheduledAt(time);
    arrange(test);
    await test.reconcile();
    expect(test.created).toEqual([]);
    const because = expect.stringContaining(message);
    expect(test.trigger().status?.lastFiring).toMatchObject({
      result: 'Missed',
      time: DUE,
      message: because,
    });
    expect(test.events[0]).toMatchObject({ type: 'Warning', reason: 'ScheduleMissed', message: because });
  });

  it('fires only the newest of the occurrences that an outage covered [O8.2]', async () => {
    const test = await scheduledAt('2027-01-03T01:08:30Z', {
      schedule: { cron: '* * * * *', timeZone: 'UTC' },
    });
    expect(await test.reconcile()).toBe(0);
    expect(await test.reconcile()).toBe(30_000);
    expect(test.created).toEqual(['t-202701030108']);
    expect(test.events.map(({ reason }) => reason)).toEqual(['ScheduleMissed', 'Fired']);
  });

  it('does not fire for the time of a replaced schedule, or for a time while it was suspended [O8.2]', async () => {
    const edited = await scheduledAt(DUE);
    edited.edit({ schedule: { cron: '0 4 * * 0', timeZone: 'UTC' } });
    await edited.reconcile();
    expect([edited.created, edited.trigger().status?.nextTime]).toEqual([[], '2027-01-03T04:00:00Z']);

    const resumed = await scheduledAt('2027-01-03T02:00:30Z', { suspend: true });
    resumed.edit({ suspend: false });
    await resumed.reconcile();
    expect([resumed.created, resumed.trigger().status?.nextTime]).toEqual([[], NEXT_WEEK]);
  });
});

describe('the condition Active', () => {
  const change = (fields: (test: TriggerTestWorld) => object) => (test: TriggerTestWorld) =>
    test.world.put({ ...test.trigger(), ...fields(test) });
  const withMetadata = (metadata: object) =>
    change((test) => ({ metadata: { ...test.trigger().metadata, ...metadata } }));
  const unfence = ({ world }: TriggerTestWorld) =>
    world.put({ ...world.plan(), spec: { ...world.plan().spec, drill: undefined } });

  it.each<[string, (test: TriggerTestWorld) => unknown]>([
    ['Suspended', (test) => test.edit({ suspend: true })],
    ['RestoredCopy', withMetadata({ labels: { 'velero.io/restore-name': 'r' } })],
    ['InvalidSpec', (test) => test.edit({ schedule: { cron: 'never', timeZone: 'UTC' } })],
    ['NotAdmitted', withMetadata({ annotations: {} })],
    ['NotAdmitted', change(() => ({ spec: { ...WEEKLY, runMode: 'Preview' } }))],
    ['NotAuthorized', ({ denied }) => denied.add('create')],
    ['NotAuthorized', ({ denied }) => denied.add('use').add('impersonate')],
    ['PlanNotFound', ({ world }) => world.remove('DRPlan', 'p')],
    ['DrillNotFenced', unfence],
  ])('is False with %s, and nothing is created [O8.5]', async (reason, arrange) => {
    const test = await scheduledAt(DUE);
    arrange(test);
    await test.reconcile();
    expect(test.trigger().status?.conditions?.[0]).toMatchObject({ status: 'False', reason });
    expect([test.created, test.trigger().status?.nextTime]).toEqual([[], undefined]);
  });

  it('is False with AlarmsDisabled on a bridge without the endpoint [O8.5]', async () => {
    const alarm = { alarm: { matchLabels: { a: 'b' } }, approval: { approvers: { groups: ['g'] } } };
    const test = createTriggerTestWorld({ planRef: 'p', runMode: 'Emergency', ...alarm }, DUE);
    await reconcileTrigger({ ...test.startReplica(), servesAlarms: false }, test.trigger());
    expect(test.trigger().status?.conditions?.[0]).toMatchObject({
      status: 'False',
      reason: 'AlarmsDisabled',
    });
  });
});

it('moves the stamp to a new seal key, so that the old key can be removed [O8.1]', async () => {
  const [older, newer] = ['2026-01-01', '2027-01-01'].map((day) => newSealKey(new Date(day)));
  const sealerOf = (...entries: (typeof older)[]) => {
    const keys: SealKeys = parseSealKeys(Object.fromEntries(entries.map((key) => [key!.id, key!.value])));
    return createSealer({ current: () => keys, reload: () => Promise.resolve(keys) });
  };
  const test = createTriggerTestWorld(WEEKLY, '2027-01-03T01:00:00Z');
  const trigger = test.trigger();
  const annotations = stampEditor(sealerOf(older), trigger, { user: 'alice', groups: ['ops'] });
  test.world.put({ ...trigger, metadata: { ...trigger.metadata, annotations } });
  await reconcileTrigger({ ...test.startReplica(), sealer: sealerOf(older, newer) }, test.trigger());
  expect(await verifyEditor(sealerOf(newer), test.trigger())).toEqual({
    editor: { user: 'alice', groups: ['ops'] },
  });
});
