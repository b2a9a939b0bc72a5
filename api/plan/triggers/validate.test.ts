import { describe, expect, it } from 'vitest';
import { describeProblems, errorsOf } from '../../core/problem.js';
import type { DRPlan } from '../types.js';
import { findFollowingOccurrence, findNextOccurrence, isOccurrence } from './schedule.js';
import { validateTriggerSpec, validateTriggerWithPlan } from './validate.js';

const schedule = { cron: '0 3 * * 0', timeZone: 'Europe/Berlin' };
const approval = { approvers: { groups: ['on-duty'] } };
const alarm = { matchLabels: { alertname: 'SiteDown' } };
const drill = { planRef: 'shop', runMode: 'Drill', schedule };
const failover = { planRef: 'shop', runMode: 'Emergency', alarm, approval };
const errors = (spec: unknown): string => describeProblems(errorsOf(validateTriggerSpec({ spec })));

describe('a schedule', () => {
  it.each(['0 3 * * 0', '*/15 8-18 * JAN,JUL MON-FRI', '0 0 29 2 *', '0 3 L * *', '0 3 * * 6#2'])(
    'may be "%s" [O8.2]',
    (cron) => {
      expect(errors({ ...drill, schedule: { ...schedule, cron } })).toBe('');
    },
  );

  it.each([
    [{ cron: '0 3 31 2 *' }, 'spec.schedule.cron: is "0 3 31 2 *"; never occurs'],
    [{ cron: '0 3 * *' }, 'spec.schedule.cron: is "0 3 * *"; must have five fields'],
    [{ cron: '0 0 3 * * 0' }, 'spec.schedule.cron: is "0 0 3 * * 0"; must have five fields'],
    [{ cron: '@reboot' }, 'spec.schedule.cron: is "@reboot"; must have five fields'],
    [{ cron: '61 3 * * *' }, 'spec.schedule.cron: is "61 3 * * *"; must have five fields'],
    [{ cron: '*/0 3 * * *' }, 'spec.schedule.cron: is "*/0 3 * * *"; must have five fields'],
    [{ cron: '1 Jan 2099 10:00 GMT' }, 'must have five fields'],
    [{ cron: 'CRON_TZ=UTC 0 3 * * 0' }, 'set the zone in spec.schedule.timeZone'],
    [{ timeZone: undefined }, 'spec.schedule.timeZone: is missing; must be an IANA time zone'],
    [
      { timeZone: 'Europe/Atlantis' },
      'spec.schedule.timeZone: is "Europe/Atlantis"; must be an IANA time zone',
    ],
    [{ timeZone: '+01:00' }, 'spec.schedule.timeZone: is "+01:00"; must be an IANA time zone'],
    [{ catchUp: '0s' }, 'spec.schedule.catchUp: is "0s"; must be a duration from 1m to 24h'],
    [{ catchUp: '25h' }, 'spec.schedule.catchUp: is "25h"; must be a duration from 1m to 24h'],
  ])('may not have %j [O8.2]', (change, message) => {
    expect(errors({ ...drill, schedule: { ...schedule, ...change } })).toContain(message);
  });

  it('occurs once on the days when the clocks change [O8.2]', () => {
    const nightly = { cron: '30 2 * * *', timeZone: 'Europe/Berlin' };
    const listFrom = (start: string): string[] => {
      let time = Date.parse(start);
      return [1, 2, 3].map(() => {
        time = findNextOccurrence(nightly, time)!;
        expect(isOccurrence(nightly, time)).toBe(true);
        return new Date(time).toISOString().slice(5, 16);
      });
    };
    // 02:30 does not exist on 28 March, so the occurrence is at the end of the gap.
    expect(listFrom('2027-03-27T00:00:00Z')).toEqual(['03-27T01:30', '03-28T01:00', '03-29T00:30']);
    expect(listFrom('2027-10-30T00:00:00Z')).toEqual(['10-30T00:30', '10-31T00:30', '11-01T01:30']);
  });

  it('continues after an outage with the newest occurrence that is not too late [O8.2]', () => {
    const following = (cron: string, now: string): string => {
      const due = Date.parse('2027-01-01T00:00:00Z');
      return new Date(
        findFollowingOccurrence({ cron, timeZone: 'UTC' }, due, Date.parse(now))!,
      ).toISOString();
    };
    expect(following('* * * * *', '2027-06-01T10:05:30Z')).toBe('2027-06-01T10:05:00.000Z');
    expect(following('@daily', '2027-06-01T10:05:30Z')).toBe('2027-06-02T00:00:00.000Z');
    expect(following('7/15 * * * *', '2027-06-01T10:05:30Z')).toBe('2027-06-01T10:07:00.000Z');
    expect(following('0 * * * *', '2027-06-01T10:05:30Z')).toBe('2027-06-01T10:00:00.000Z');
    expect(following('0 * * * *', '2027-06-01T10:15:30Z')).toBe('2027-06-01T11:00:00.000Z');
  });
});

describe('a trigger', () => {
  it.each([drill, { ...drill, runMode: 'Preview' }, { ...drill, runMode: 'Planned', approval }, failover])(
    'may be %j [O8.1]',
    (spec) => {
      expect(validateTriggerSpec({ spec })).toEqual([]);
    },
  );

  const from = (...names: string[]) => ({
    ...alarm,
    paramsFrom: names.map((name) => ({ name, label: 'site' })),
  });
  it.each([
    [{ ...drill, schedule: undefined }, 'spec: has neither schedule nor alarm'],
    [{ ...failover, schedule }, 'spec: has both schedule and alarm'],
    [{ ...drill, runMode: 'Planned' }, 'spec.approval: is missing; runMode Planned requires approvers'],
    [{ ...failover, runMode: 'Drill', approval: undefined }, 'spec.approval: is missing; an alarm requires'],
    [{ ...drill, runMode: 'drill' }, 'spec.runMode: is "drill"; must be one of'],
    [{ ...drill, planRef: 'Shop!' }, 'spec.planRef: '],
    [{ ...failover, approval: { approvers: {} } }, 'spec.approval.approvers: is empty'],
    [{ ...failover, approval: { ...approval, timeout: '25h' } }, 'spec.approval.timeout: is "25h"; must be'],
    [{ ...failover, approval: { approvers: { users: ['bob'] }, quorum: 2 } }, 'spec.approval.quorum: is 2'],
    [{ ...failover, alarm: { matchLabels: {} } }, 'spec.alarm.matchLabels: is empty'],
    [{ ...failover, alarm: { matchLabels: { site: '' } } }, 'spec.alarm.matchLabels.site: is ""'],
    [{ ...failover, alarm: from('mode') }, 'spec.alarm.paramsFrom[0].name: is mode, which is reserved'],
    [
      { ...failover, alarm: from('to', 'to') },
      'spec.alarm.paramsFrom[1].name: is "to", which is already set',
    ],
    [{ ...failover, alarm: from('to'), params: [{ name: 'to', value: 'b' }] }, 'paramsFrom[0].name: is "to"'],
    [null, 'spec: is null'],
  ])('may not be %j [O8.1]', (spec, message) => {
    expect(errors(spec)).toContain(message);
  });

  it('gets a warning for a missing or unfenced plan [O8.5]', () => {
    const reasons = (plan: object | undefined, isComplete: boolean): string[] =>
      validateTriggerWithPlan(
        { spec: drill },
        { find: () => plan as DRPlan | undefined, isComplete, workflow: () => undefined },
      ).map(({ severity, reason }) => `${severity} ${reason}`);
    expect(reasons({ metadata: { name: 'shop' }, spec: { drill: { fence: {} } } }, true)).toEqual([]);
    expect(reasons({ metadata: { name: 'shop' }, spec: {} }, false)).toEqual(['warning DrillNotFenced']);
    expect(reasons(undefined, true)).toEqual(['warning PlanNotFound']);
    expect(reasons(undefined, false)).toEqual([]);
  });
});
