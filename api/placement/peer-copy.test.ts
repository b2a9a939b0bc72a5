import { expect, it } from 'vitest';
import { assessPeerCopy, type CopyEvidence } from './peer-copy.js';

const NOW = Date.parse('2027-01-01T12:00:00Z');
const ago = (seconds: number) => new Date(NOW - seconds * 1000).toISOString();
const synced = (seconds: number) => ({ report: { hasClaims: true, lastSync: ago(seconds) } });
const unsynced = { report: { hasClaims: true } };

it.each([
  ['a recent sync', synced(180), 'Current'],
  ['a sync more than three intervals before the answer', synced(181), 'Old'],
  ['that sync without a schedule', { ...synced(181), intervalMs: 0 }, 'Current'],
  ['that sync without an answer', { ...synced(181), answeredAt: undefined }, 'Unknown'],
  ['a sync a few seconds ahead', synced(-5), 'Current'],
  ['a sync in the future', synced(-120), 'Unknown'],
  ['no report', { report: undefined }, 'Unknown'],
  ['no sync', unsynced, 'Incomplete'],
  ['no sync before an outage', { ...unsynced, answeredAt: undefined }, 'Incomplete'],
  ['no sync on Metro', { ...unsynced, intervalMs: undefined }, 'Current'],
  ['no claim', { report: { hasClaims: false } }, 'NoClaims'],
  ['a sync before a test', { ...synced(20), origin: { cause: 'test', at: ago(10) } }, 'Incomplete'],
  ['a sync after a test', { ...synced(5), origin: { cause: 'test', at: ago(10) } }, 'Current'],
  ['a running test', { ...synced(0), origin: { cause: 'test' } }, 'Incomplete'],
  ['a recent relocation', { ...unsynced, origin: { cause: 'relocation', at: ago(10) } }, 'Current'],
  [
    'no sync long after a relocation',
    { ...unsynced, origin: { cause: 'relocation', at: ago(600) } },
    'Incomplete',
  ],
])('assesses %s [P29.1]', (_, evidence, kind) => {
  const all = { cluster: 'west', intervalMs: 60_000, answeredAt: NOW, origin: undefined, ...evidence };
  expect(assessPeerCopy(all as CopyEvidence).kind).toBe(kind);
});
