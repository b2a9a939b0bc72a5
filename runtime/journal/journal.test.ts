import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { createJournal } from './journal.js';
import type { JournalMode } from './settings.js';
import { createMemoryStore } from './testing/memory-store.js';

const MODES = ['BestEffort', 'Required'] as const;
afterEach(() => vi.useRealTimers());

function open(mode: JournalMode, own = mode, heartbeats = 0) {
  const store = createMemoryStore(new Map([['claims/000001-a', {}]]));
  const ending = new AbortController();
  onTestFinished(() => ending.abort());
  const journal = createJournal(store, own, ending.signal, {
    readHeartbeats: () => Promise.resolve({ heartbeats }),
  });
  return {
    store,
    journal,
    attempt: () => journal.beforeEffect({ mode, claim: '000001-a' }, () => store.write('intent', {})),
  };
}

it.each(MODES)('%s finds a claim that was written just before its intent [S10.4]', async (mode) => {
  const { store, journal, attempt } = open(mode);
  const fence = journal.whenSuperseded('000001-a');
  expect(await attempt()).toEqual({ kind: 'stored' });
  store.before = (verb) => void (verb === 'write' && store.records.set('claims/000002-b', {}));
  expect(await attempt()).toEqual({ kind: 'superseded', message: 'cluster b has taken over with claim 2' });
  expect(fence.aborted).toBe(true);
});

it.each(MODES)('%s neither acts nor writes in a cluster that has gone back in time [S10.5]', async (mode) => {
  const [behind, current] = [open(mode, mode, 6), open(mode, mode, 7)];
  for (const { store } of [behind, current]) store.records.set('000001-a/heartbeat/bridge.07', {});
  expect(await behind.attempt()).toEqual({
    kind: 'superseded',
    message: 'the journal is newer than this cluster',
  });
  expect(behind.store.records.has('intent')).toBe(false);
  expect(await current.attempt()).toEqual({ kind: 'stored' });
});

it('BestEffort sees a takeover although it cannot read its own cluster [S10.4]', async () => {
  const store = createMemoryStore(new Map([['claims/000001-a', {}]]));
  const ending = new AbortController();
  onTestFinished(() => ending.abort());
  const journal = createJournal(store, 'BestEffort', ending.signal, {
    readHeartbeats: () => Promise.reject(new Error('Forbidden')),
  });
  store.records.set('claims/000002-b', {});
  expect(await journal.beforeEffect({ mode: 'BestEffort', claim: '000001-a' })).toMatchObject({
    kind: 'superseded',
  });
});

it.each(MODES)("%s waits at another installation's bucket, and does not step down", async (mode) => {
  const { store, journal, attempt } = open(mode);
  store.records.clear();
  store.records.set('claims/000002-other', {});
  expect((await attempt()).kind).toBe('wait');
  expect(journal.whenSuperseded('000001-a').aborted).toBe(false);
});

it.each([
  ['Required', 'wait'],
  ['BestEffort', 'refused'],
] as const)('a Required run does not act without its intent on a %s component [S10.3]', async (own, kind) => {
  const { store, attempt } = open('Required', own);
  store.before = (verb) => (verb === 'write' ? Promise.reject(new Error('AccessDenied')) : undefined);
  expect(await attempt()).toEqual({ kind, message: expect.stringContaining('AccessDenied') });
});

it('loses less than two seconds to a silent bucket, and uses it again once it answers [S10.3]', async () => {
  vi.useFakeTimers();
  const { store, attempt } = open('BestEffort');
  const waiting: (() => void)[] = [];
  store.before = () => new Promise((resolve) => waiting.push(resolve));
  const kinds = [];
  const run = async () => {
    for (let action = 0; action < 9; action += 1) kinds.push((await attempt()).kind);
  };
  void run();
  await vi.advanceTimersByTimeAsync(1999);
  expect(kinds).toEqual(Array(9).fill('deferred'));

  store.before = () => undefined;
  for (const answer of waiting) answer();
  await vi.advanceTimersByTimeAsync(0);
  expect(await attempt()).toEqual({ kind: 'stored' });
});

it('asks again if its request has timed out while the process was frozen [S10.3]', async () => {
  const { store, attempt } = open('BestEffort');
  store.before = async (verb) => {
    if (verb !== 'list') return;
    store.before = () => undefined;
    await Promise.resolve();
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1200);
    store.records.set('claims/000002-b', {});
    throw new Error('request timed out');
  };
  expect((await attempt()).kind).toBe('superseded');
});

function openAfterRestart(scope = 'NonEmergency') {
  vi.useFakeTimers();
  const store = createMemoryStore(new Map([['claims/000001-a', {}]]));
  store.before = () => Promise.reject(new Error('SlowDown'));
  const ending = new AbortController();
  onTestFinished(() => ending.abort());
  const uptime = { backSince: () => Date.parse('2027-01-02T00:00:00Z'), noteClaims: () => undefined };
  const journal = createJournal(store, 'BestEffort', ending.signal, { hold: { scope, uptime } });
  const attempt = async (terms: object) => {
    const verdict = journal.beforeEffect({ mode: 'BestEffort', claim: '000001-a', ...terms });
    await vi.advanceTimersByTimeAsync(1000);
    return (await verdict).kind;
  };
  return { store, attempt };
}

it.each([
  ['NonEmergency', { created: '2027-01-01T00:00:00Z' }, 'wait'],
  ['NonEmergency', {}, 'wait'],
  ['NonEmergency', { created: '2027-01-03T00:00:00Z' }, 'deferred'],
  ['NonEmergency', { isEmergency: true }, 'deferred'],
  ['All', { isEmergency: true }, 'wait'],
  ['None', {}, 'deferred'],
])('after the site was off, the scope %s answers the run %j with %s [S10.12]', async (scope, terms, kind) => {
  expect(await openAfterRestart(scope).attempt(terms)).toBe(kind);
});

it('stores nothing under a late claim until it has a base, and gives way to its own number [S10.13]', async () => {
  const { store, journal } = open('BestEffort');
  const attempt = async (claim: string) =>
    (await journal.beforeEffect({ mode: 'BestEffort', claim }, () => store.write('intent', {}))).kind;
  expect([await attempt('000002-b-late'), store.records.has('intent')]).toEqual(['deferred', false]);
  store.records.set('claims/000002-b-late', {}).set('000002-b-late/base', []);
  await expect.poll(() => attempt('000002-b-late'), { timeout: 20_000 }).toBe('stored');
  expect([store.records.has('intent'), await attempt('000002-c-late')]).toEqual([true, 'superseded']);
});
