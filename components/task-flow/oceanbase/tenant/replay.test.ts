import { expect, it } from 'vitest';
import { MAX_SCN } from '../database/views/tenant.js';
import { compareReplay, describeMissingReplay } from './replay.js';

const stopped = { name: 's', role: 'STANDBY', replaysUntil: 1_000_000n, syncedAt: 1 };
const specWith = (restore: object, tenantRole = 'STANDBY') =>
  ({ tenantRole, source: { restore: { until: { unlimited: true }, ...restore } } }) as never;

it('reports a standby that follows no primary only because replayEnabled is omitted [F7.32]', () => {
  expect(describeMissingReplay(specWith({}), stopped as never)).toContain('follows no primary');
  expect(compareReplay(specWith({}), { ...stopped, replaysUntil: MAX_SCN } as never).kind).toBe('matches');
});

it.each([
  ['has turned the replay off', specWith({ replayEnabled: false })],
  ['names its point', specWith({ until: { scn: '1000000' }, replayLogUntil: { unlimited: true } })],
  ['was restored as a primary', specWith({}, 'PRIMARY')],
])('leaves a standby alone that %s [F7.32]', (_, spec) => {
  expect([compareReplay(spec, stopped as never).kind, describeMissingReplay(spec, stopped as never)]).toEqual(
    ['matches', undefined],
  );
});
