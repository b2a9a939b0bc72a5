import { expect, test } from 'vitest';
import { computeDueTimes, DUE_AT, findExpiredBackups, nextOccurrence } from './schedule.js';

const at = (time: string) => `2026-03-${time}Z`;
const path = 'file:///ob-backup/data';
const spec = {
  jobKeepWindow: '2d',
  dataBackup: {
    destination: { type: 'NFS', path: 'data' },
    fullCrontab: '0 0 * * 6',
    incrementalCrontab: '0 1 * * *',
  },
} as never;
const job = (time: string, status = 'COMPLETED') => ({ start_timestamp: at(time), status, path });
const backup = (type: string, time: string, status = 'SUCCESSFUL', due = time) => ({
  metadata: { name: time, creationTimestamp: at(time), annotations: { [DUE_AT]: at(due) } },
  spec: { type, path },
  status: { status },
});
const base = job('02T10:01');
const healthy = { base, full: base };

test.each([
  ['a new policy', {}, [], '02T10:00', undefined],
  [
    'a first backup that failed',
    { full: job('02T10:01', 'FAILED') },
    [backup('FULL', '02T10:01', 'FAILED')],
    '02T10:16',
    undefined,
  ],
  ['a full backup', healthy, [], '07T00:00', '03T01:00'],
  [
    'a new archive',
    { ...healthy, archive: { start_scn_display: at('04T00:00') } },
    [],
    '04T00:00',
    undefined,
  ],
  ['a new destination', { full: base, base: { ...base, path: 'file:///old' } }, [], '02T10:01:01', undefined],
  ['a late backup', healthy, [backup('INC', '05T09:00', 'SUCCESSFUL', '03T01:00')], '07T00:00', '06T01:00'],
  [
    'a clock that is behind',
    healthy,
    [backup('INC', '03T00:59', 'SUCCESSFUL', '03T01:00')],
    '07T00:00',
    '04T01:00',
  ],
  [
    'a failed incremental',
    { ...healthy, incremental: job('03T01:00', 'FAILED') },
    [],
    '07T00:00',
    '03T01:15',
  ],
])('[F7.16] the next backups after %s', (_, jobs, backups, full, incremental) => {
  const all = { archive: { start_scn_display: at('02T10:00') }, ...jobs };
  expect(computeDueTimes(spec, all as never, backups as never)).toEqual({
    FULL: Date.parse(at(full)),
    INC: incremental ? Date.parse(at(incremental)) : Infinity,
  });
});

test.each([
  ['CRON_TZ=Asia/Shanghai 30 0 * * *', '02T16:30'],
  ['@daily', '03T00:00'],
  ['5/20 * * * *', '02T10:05'],
])('the schedule %s', (schedule, next) => {
  expect(nextOccurrence(schedule, Date.parse(at('02T10:00')))).toBe(Date.parse(at(next)));
});

test('[F7.16] objects expire, except the newest of each type, and only three failures stay', () => {
  const failures = [1, 2, 3, 4].map((hour) => backup('INC', `09T0${hour}:00`, 'FAILED'));
  const all = [
    backup('FULL', '01T00:00'),
    backup('INC', '02T00:00'),
    backup('INC', '03T00:00', 'RUNNING'),
    ...failures,
  ];
  const expired = findExpiredBackups(spec, all as never, Date.parse(at('10T00:00')));
  expect(expired.map(({ metadata }) => metadata.name)).toEqual(['09T01:00', '02T00:00']);
});
