import { expect, it } from 'vitest';
import { evaluateJournal } from './journal-health.js';

const NOW = Date.parse('2026-01-01T00:10:00Z');
const ago = (seconds: number) => new Date(NOW - seconds * 1000).toISOString();

it.each([
  [{ claim: 'c', lagSeconds: 1 }, 'ok', 'active in mode Required; u is 1s behind'],
  [{ claim: 'c', lagSeconds: 120 }, 'problem', '2m'],
  [{ claim: 'c', lagSeconds: 0, time: ago(300) }, 'problem', 'no bridge has reported'],
  [{ claim: 'c', lagSeconds: 0, problem: 'AccessDenied' }, 'problem', 'AccessDenied'],
  [{ newestRecord: ago(8) }, 'ok', 'standby; the newest record in u is 8s old'],
  [{ newestRecord: ago(300) }, 'problem', '5m'],
  [{}, 'problem', 'no heartbeat'],
])('reports %o as %s', (report, level, text) => {
  const state = { site: {}, report: { time: ago(5), settings: { url: 'u', mode: 'Required' }, ...report } };
  expect(evaluateJournal(state, NOW)).toMatchObject([{ level, message: expect.stringContaining(text) }]);
});
