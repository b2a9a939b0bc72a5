import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { KubeError } from '../../kube/error.js';
import { followSiteUptime, releaseOpenRuns, watchSiteUptime } from './site-uptime.js';

let stored: object | undefined;
const put = (object: object) => Promise.resolve((stored = object));
const kube = { now: () => Date.now(), get: () => Promise.resolve(stored), create: put, replace: put };
const pass = (seconds: number) => vi.advanceTimersByTimeAsync(seconds * 1000);

beforeEach(() => void ((stored = undefined), vi.useFakeTimers()));
afterEach(() => vi.useRealTimers());

async function start(client = kube, watch = watchSiteUptime) {
  const ending = new AbortController();
  onTestFinished(() => ending.abort());
  const uptime = watch({ kube: client, namespace: 'n', signal: ending.signal });
  await pass(0);
  return { ...uptime, kill: () => ending.abort(), holds: () => uptime.backSince() !== undefined };
}

async function startSite() {
  const processes = [await start(), await start()];
  processes[0].noteClaims(() => true);
  await pass(5);
  return processes;
}

it('holds nothing while one process after the other restarts, however long each is down [S10.12]', async () => {
  const processes = await startSite();
  for (const index of [0, 1, 0]) {
    processes[index].kill();
    await pass(600);
    processes[index] = await start();
    expect(processes.map((one) => one.holds())).toEqual([false, false]);
  }
});

it('holds after all were down, from the first start on, and anew after a second loss [S10.12]', async () => {
  for (const one of await startSite()) one.kill();
  await pass(10);
  const first = await start();
  await pass(60);
  const second = await start();
  expect([first.holds(), second.backSince()]).toEqual([true, first.backSince()]);
  const earlier = first.backSince();
  for (const one of [first, second]) one.kill();
  await pass(10);
  expect((await start()).backSince()).toBeGreaterThan(earlier + 60_000);
});

it('ends the hold with a release or a claim in force, but not with a newer claim [S10.12]', async () => {
  const [one, other] = [await start(), await start()];
  one.noteClaims(() => false);
  await pass(5);
  expect([one.holds(), other.holds()]).toEqual([true, true]);
  await releaseOpenRuns(kube, 'n');
  await pass(5);
  expect([one.holds(), other.holds()]).toEqual([false, false]);
});

it('holds at once after the machine was suspended [S10.12]', async () => {
  const processes = await startSite();
  vi.setSystemTime(Date.now() + 600_000);
  expect(processes.map((one) => one.holds())).toEqual([true, true]);
  await pass(10);
  expect(processes.map((one) => one.holds())).toEqual([true, true]);
});

it('follows the site in a worker that may only read [S10.12]', async () => {
  await startSite();
  const refuse = () => Promise.reject(new KubeError('no', { code: 403, reason: 'Forbidden' }));
  expect((await start({ ...kube, create: refuse, replace: refuse })).holds()).toBe(false);
});

it('leaves it to a bridge to create the ConfigMap, and then keeps the pulse in a worker [S10.12]', async () => {
  await start(kube, (deps) => watchSiteUptime({ ...deps, mayCreate: false }));
  await pass(10);
  expect(stored).toBeUndefined();
  (await start()).kill();
  const created = stored;
  await pass(10);
  expect(stored).not.toEqual(created);
});

it('holds in a site worker that has outlived the site, which does not hide the outage [S10.12]', async () => {
  const processes = await startSite();
  const remote = await start(kube, followSiteUptime);
  remote.noteClaims(() => true);
  expect(remote.holds()).toBe(false);
  for (const one of processes) one.kill();
  await pass(60);
  expect(remote.holds()).toBe(true);
  const booted = await start();
  await pass(5);
  expect([booted.holds(), remote.backSince()]).toEqual([true, booted.backSince()]);
  await releaseOpenRuns(kube, 'n');
  await pass(5);
  expect(remote.holds()).toBe(false);
});
