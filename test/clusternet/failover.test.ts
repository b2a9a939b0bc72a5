/** A plan moves an application between two member clusters and back. The tests verify this in the member clusters. */
import { spawn } from 'node:child_process';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { pollUntilEqual } from '../support/poll-expect.js';
import type { Action, DRPlanExecution } from '../../api/plan/types.js';
import type { KubeObject } from '../../kube/object.js';
import { servers } from '../support/servers.js';
import { actionAt, condition, openStack, unique } from '../support/stack.js';
import type { Stack } from '../support/stack.js';
import { APPS, openClusternetTestEnv } from './test-env.js';
import type { Feed, ClusternetTestEnv, Site } from './test-env.js';

let clusternetEnv: ClusternetTestEnv;
let stack: Stack;

beforeAll(async () => {
  [clusternetEnv, stack] = await Promise.all([openClusternetTestEnv(), openStack('failover')]);
});
afterAll(async () => {
  const { items } = await clusternetEnv.parent.list(
    { apiVersion: APPS, kind: 'Subscription' },
    { namespace: stack.namespace },
  );
  for (const { metadata } of items) await clusternetEnv.parent.delete(subscriptionKey(metadata.name));
  await clusternetEnv.close();
  await stack.close();
});

const subscriptionKey = (name: string) => ({
  apiVersion: APPS,
  kind: 'Subscription',
  namespace: stack.namespace,
  name,
});

/** Deploys an application to the given sites before a failover. */
async function application(...sites: Site[]): Promise<Feed> {
  const name = unique('shop');
  const feed = clusternetEnv.feed(name);
  await clusternetEnv.manifest(feed, { data: { mode: 'standby' } });
  await clusternetEnv.parent.create({
    apiVersion: APPS,
    kind: 'Subscription',
    metadata: { name, namespace: stack.namespace },
    spec: { feeds: [feed], subscribers: clusternetEnv.to(...sites) },
  });
  for (const site of sites) await pollUntilEqual(() => modeIn(site, feed), 'standby');
  return feed;
}

const modeIn = async (site: Site, feed: Feed): Promise<string | undefined> =>
  (await clusternetEnv.getObject(site, feed))?.data?.mode;

const patch = (feed: Feed, sites: Site[]): Action => ({
  name: 'move',
  type: 'Subscription',
  waitReady: true,
  subscription: {
    operation: 'Patch',
    name: feed.name,
    namespace: stack.namespace,
    subscribers: clusternetEnv.to(...sites),
  },
});
const move = (feed: Feed, from: Site[], to: Site[]): Action => ({
  ...patch(feed, to),
  rollback: { ...patch(feed, from), name: 'move-back' },
});
const promote = (feed: Feed, site: Site): Action => ({
  name: 'promote',
  type: 'Localization',
  localization: {
    name: `${feed.name}-active`,
    namespace: clusternetEnv.namespaceOf(site),
    feed,
    overrides: [
      { name: 'mode', type: 'JSONPatch', value: '[{op: replace, path: /data/mode, value: active}]' },
    ],
  },
});

async function run(name: string, actions: Action[]): Promise<DRPlanExecution> {
  await stack.simplePlan(name, actions);
  return stack.ended(await stack.execute(name));
}

describe('a failover', () => {
  it('moves and changes an application, and a revert restores everything [S3.38]', async () => {
    const feed = await application('a');
    const done = await run('shop', [move(feed, ['a'], ['b']), promote(feed, 'b')]);
    expect(done.status).toMatchObject({ phase: 'Succeeded' });
    expect(actionAt(done, 0, 0, 0)?.message).toContain(`verified ready in ${clusternetEnv.binding('b')}`);
    await pollUntilEqual(() => modeIn('b', feed), 'active');
    expect(await modeIn('a', feed)).toBeUndefined();

    const reverted = await stack.ended(await stack.revert(done));
    expect(reverted.status).toMatchObject({ phase: 'Succeeded' });
    expect(await modeIn('a', feed)).toBe('standby');
    await pollUntilEqual(() => modeIn('b', feed), undefined);
    expect(
      await clusternetEnv.parent.get({
        apiVersion: APPS,
        kind: 'Localization',
        namespace: clusternetEnv.namespaceOf('b'),
        name: `${feed.name}-active`,
      }),
    ).toBeUndefined();
  });

  it('from an unreachable cluster reports StopUnconfirmed as a condition and an Event, and the workload keeps running [S3.41]', async () => {
    const feed = await application('a', 'b');
    await clusternetEnv.setFault('b', 'notReady', 'yes');
    const done = await run('lost', [move(feed, ['a', 'b'], ['a'])]);
    const stop = condition(done, 'StopUnconfirmed');
    expect(done.status?.phase).toBe('Succeeded');
    expect(stop).toMatchObject({ status: 'True', reason: 'ClusterDidNotConfirm' });
    expect(stop?.message).toContain(
      `"${clusternetEnv.binding('b')}" (removed by action "move" in stage "stage")`,
    );
    expect(actionAt(done, 0, 0, 0)?.outputs?.stopUnconfirmed).toEqual([clusternetEnv.binding('b')]);
    await pollUntilEqual(async () => {
      const events = await clusternetEnv.parent.list<KubeObject & { reason: string; note: string }>(
        { apiVersion: 'events.k8s.io/v1', kind: 'Event' },
        { namespace: stack.namespace },
      );
      return events.items.filter(({ reason }) => reason === 'StopUnconfirmed').map(({ note }) => note);
    }, [stop?.message]);

    await clusternetEnv.setFault('b', 'notReady', null);
    expect(await modeIn('b', feed)).toBe('standby');
    await clusternetEnv.child('b').kube.delete(feed);
  });
});

describe('drover check clusternet', () => {
  const check = (...args: string[]): Promise<{ code: number | null; out: string; err: string }> => {
    const child = spawn(
      process.execPath,
      ['bin/drover.js', 'check', 'clusternet', ...args, '--data-dir', servers.dataDir],
      { stdio: ['ignore', 'pipe', 'pipe'], env: { ...process.env, NO_COLOR: '1', KUBECONFIG: '/nowhere' } },
    );
    const chunks = { out: '', err: '' };
    child.stdout.on('data', (chunk: Buffer) => (chunks.out += chunk.toString()));
    child.stderr.on('data', (chunk: Buffer) => (chunks.err += chunk.toString()));
    return new Promise((resolve) => child.once('close', (code) => resolve({ code, ...chunks })));
  };
  const leftovers = async (): Promise<string[]> => {
    const kinds = ['Subscription', 'Localization', 'Manifest', 'Base', 'Description'];
    const lists = await Promise.all(
      kinds.map((kind) => clusternetEnv.parent.list({ apiVersion: APPS, kind })),
    );
    return lists.flatMap(({ items }) =>
      items.map(({ metadata }) => metadata.name).filter((name) => name.startsWith('drover-check-')),
    );
  };

  it('passes every check, reads the member clusters, and leaves nothing behind', async () => {
    const clusters = `${clusternetEnv.binding('a')},${clusternetEnv.binding('b')}`;
    const { code, out, err } = await check('--clusters', clusters, '--yes', '--timeout', '30', '-o', 'json');
    expect(code, err).toBe(0);
    const results = JSON.parse(out) as { check: string; result: string; detail: string }[];
    expect(results.filter(({ result }) => result !== 'held')).toEqual([]);
    expect(results).toHaveLength(10);
    expect(await leftovers()).toEqual([]);
  });

  it('reports the check that failed, and cleans up', async () => {
    await clusternetEnv.setFault('a', 'fail', 'no space left');
    const { code, out } = await check('--clusters', clusternetEnv.binding('a'), '--yes', '--timeout', '3');
    await clusternetEnv.setFault('a', 'fail', null);
    expect(code).toBe(1);
    expect(out).toMatch(
      /failed .* a Subscription delivers its feed .* timed out after 3 s: .* reports "Failure"/,
    );
    expect(out).toMatch(/skipped .* depends on a check that failed/);
    expect(await leftovers()).toEqual([]);
  });

  it('does not start without --yes or with an unknown cluster', async () => {
    expect(await check('--clusters', clusternetEnv.binding('a'))).toMatchObject({ code: 4 });
    const unknown = await check('--clusters', 'nowhere', '--yes');
    expect(unknown).toMatchObject({
      code: 3,
      err: expect.stringContaining('ManagedCluster nowhere not found'),
    });
  });
});
