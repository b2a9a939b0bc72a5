/**
 * Clusternet pitfalls: things that it silently skips or does not report, as observed in the member clusters, and how
 * actions handle each of them.
 */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { pollUntilEqual } from '../support/poll-expect.js';
import { createLocalizationHandler } from '../../activities/plan/actions/clusternet/localization.js';
import { createSubscriptionHandler } from '../../activities/plan/actions/clusternet/subscription.js';
import type { LocalizationAction, SubscriptionAction } from '../../api/plan/types.js';
import type { KubeObject } from '../../kube/object.js';
import { containing, matching, openActionTestEnvironment, createActionDriver } from '../support/attempts.js';
import type { ActionTestEnvironment, ActionDriver } from '../support/attempts.js';
import { servers } from '../support/servers.js';
import { unique } from '../support/stack.js';
import { APPS, openClusternetTestEnv } from './test-env.js';
import type { Feed, ClusternetTestEnv, Site } from './test-env.js';

const subscriptions = createSubscriptionHandler({ finalizerWaitMs: 15_000, driftAfterMs: 2000 });
const localizations = createLocalizationHandler({ finalizerWaitMs: 15_000 });
let testEnv: ActionTestEnvironment;
let clusternetEnv: ClusternetTestEnv;

beforeAll(async () => {
  [testEnv, clusternetEnv] = await Promise.all([
    openActionTestEnvironment(servers.kubeconfig),
    openClusternetTestEnv(),
  ]);
});
afterAll(async () => {
  const { items } = await testEnv.kube.list(
    { apiVersion: APPS, kind: 'Subscription' },
    { namespace: testEnv.namespace },
  );
  for (const { metadata } of items) await testEnv.kube.delete(key(metadata.name));
  await clusternetEnv.close();
  await testEnv.close();
});

const key = (name: string) => ({
  apiVersion: APPS,
  kind: 'Subscription',
  namespace: testEnv.namespace,
  name,
});

const subscription = (
  block: Omit<SubscriptionAction, 'namespace'>,
  more: { waitReady?: boolean; timeoutMs?: number } = {},
): ActionDriver =>
  createActionDriver(
    testEnv,
    subscriptions,
    { type: 'Subscription', subscription: block, waitReady: more.waitReady ?? true },
    { timeoutMs: more.timeoutMs ?? 20_000 },
  );
const localization = (block: Omit<LocalizationAction, 'namespace'>): ActionDriver =>
  createActionDriver(testEnv, localizations, {
    type: 'Localization',
    localization: { namespace: clusternetEnv.namespaceOf('a'), ...block },
  });

/** Creates a feed and deploys it to the given sites with a Subscription of the same name. */
async function deployed(...sites: Site[]): Promise<{ feed: Feed; base: ActionDriver }> {
  const feed = clusternetEnv.feed(unique('web'));
  await clusternetEnv.manifest(feed, { data: { mode: 'standby' } });
  const base = subscription({ name: feed.name, feeds: [feed], subscribers: clusternetEnv.to(...sites) });
  const result = await base.run();
  expect(result).toMatchObject({ kind: 'succeeded', message: matching(/verified ready in .+/) });
  for (const site of sites)
    expect(result).toMatchObject({ message: containing(clusternetEnv.binding(site)) });
  return { feed, base };
}

const modeIn = async (site: Site, feed: Feed): Promise<string | undefined> =>
  (await clusternetEnv.getObject(site, feed))?.data?.mode;

describe('clusterAffinity that matches no cluster', () => {
  it('is rejected, because it would remove the feeds everywhere [S3.39]', async () => {
    const { feed, base } = await deployed('a', 'b');
    const none = { operation: 'Patch' as const, name: feed.name, subscribers: clusternetEnv.to('nowhere') };
    expect(await subscription(none).run()).toMatchObject({
      kind: 'failed',
      reason: 'NoMatchingCluster',
      effect: 'None',
    });
    expect(await modeIn('b', feed)).toBe('standby');

    await testEnv.kube.patch(
      key(feed.name),
      { spec: { subscribers: clusternetEnv.to('nowhere') } },
      { kind: 'merge' },
    );
    await pollUntilEqual(() => modeIn('b', feed), undefined);
    await base.undo();
  });
});

describe('clusters that are not Ready', () => {
  it('cannot be the only targets of a change or an undo, because that would remove the workload everywhere [S3.39]', async () => {
    const { feed, base } = await deployed('a');
    const move = subscription({ operation: 'Patch', name: feed.name, subscribers: clusternetEnv.to('b') });
    await move.capture();
    await clusternetEnv.setFault('b', 'notReady', 'yes');
    expect(await move.run()).toMatchObject({
      kind: 'retry',
      reason: 'NoReadyCluster',
      effect: 'None',
      message: matching(/\/site-b\): Clusternet would remove the feeds from .*\/site-a/),
    });
    expect(await modeIn('a', feed)).toBe('standby');
    await clusternetEnv.setFault('b', 'notReady', null);

    expect(await move.run()).toMatchObject({ kind: 'succeeded' });
    await clusternetEnv.setFault('a', 'notReady', 'yes');
    expect(await move.undo()).toMatchObject({ kind: 'retry', reason: 'NoReadyCluster' });
    expect(await modeIn('b', feed)).toBe('standby');
    await clusternetEnv.setFault('a', 'notReady', null);
    expect(await move.undo()).toMatchObject({ kind: 'succeeded' });
    await base.undo();
  });
});

describe('two Bases for one cluster, created by a race in Clusternet', () => {
  it('do not block readiness, and the stale Description is reported [S3.37]', async () => {
    await clusternetEnv.setFault('a', 'twoBases', 'yes');
    const { feed } = await deployed('a');
    await clusternetEnv.setFault('a', 'twoBases', null);
    const second = clusternetEnv.feed(unique('web'));
    await clusternetEnv.manifest(second, { data: { mode: 'standby' } });
    expect(await subscription({ operation: 'Patch', name: feed.name, feeds: [second] }).run()).toMatchObject({
      kind: 'succeeded',
      message: matching(/verified ready in .+; Clusternet created duplicate Bases/),
    });
    expect(await modeIn('a', second)).toBe('standby');
    const remove = subscription({ operation: 'Delete', name: feed.name });
    await remove.capture();
    expect(await remove.run()).toMatchObject({ kind: 'succeeded' });
  });
});

describe('a Success that is older than the spec', () => {
  it('is ignored, and the action waits for the objects in the cluster [S3.37]', async () => {
    const { feed, base } = await deployed('a');
    const second = clusternetEnv.feed(unique('web'));
    await clusternetEnv.manifest(second, { data: { mode: 'standby' } });
    await clusternetEnv.setFault('a', 'lag', '4');
    const change = subscription({ operation: 'Patch', name: feed.name, feeds: [feed, second] });
    const result = change.run();
    await pollUntilEqual(
      async () => (await testEnv.kube.get<KubeObject>(key(feed.name)))?.metadata.generation,
      2,
    );
    expect(await modeIn('a', second)).toBeUndefined();
    expect(await result).toMatchObject({ kind: 'succeeded' });
    expect(await modeIn('a', second)).toBe('standby');
    await clusternetEnv.setFault('a', 'lag', null);
    await base.undo();
  });
});

describe('a Description that stays empty', () => {
  it('is waited for only until the timeout, and Replace restarts the deployment [S3.37]', async () => {
    await clusternetEnv.setCredentials('a', false);
    const feed = clusternetEnv.feed(unique('web'));
    await clusternetEnv.manifest(feed, { data: { mode: 'standby' } });
    const block = { name: feed.name, feeds: [feed], subscribers: clusternetEnv.to('a') };
    expect(await subscription(block, { timeoutMs: 8000 }).run()).toMatchObject({
      kind: 'retry',
      reason: 'NotReady',
      message: matching(/Description .* is new.*secret "child-cluster-deployer" not found/),
    });
    await clusternetEnv.setCredentials('a', true);
    const again = subscription({ ...block, operation: 'Replace' });
    await again.capture();
    expect(await again.run()).toMatchObject({ kind: 'succeeded' });
    expect(await modeIn('a', feed)).toBe('standby');
    await testEnv.kube.delete(key(feed.name));
  });
});

describe('an override that cannot be applied', () => {
  it('blocks all deployments to the cluster, and the wait identifies the override [S3.35]', async () => {
    const { feed, base } = await deployed('a');
    const broken = {
      apiVersion: APPS,
      kind: 'Localization',
      metadata: { name: `${feed.name}-broken`, namespace: clusternetEnv.namespaceOf('a') },
      spec: {
        overridePolicy: 'ApplyNow',
        feed,
        overrides: [{ name: 'broken', type: 'MergePatch', value: '{"data": ' }],
      },
    };
    await testEnv.kube.create(broken);
    const second = clusternetEnv.feed(unique('web'));
    await clusternetEnv.manifest(second, { data: { mode: 'standby' } });
    const change = subscription(
      { operation: 'Patch', name: feed.name, feeds: [feed, second] },
      { timeoutMs: 8000 },
    );
    expect(await change.run()).toMatchObject({
      kind: 'retry',
      message: matching(
        /Description does not contain ConfigMap .*failed to convert patch \{"data":.*also reported for Localization .*-broken/,
      ),
    });
    await testEnv.kube.delete({ ...broken, ...broken.metadata });
    await base.undo();
  });

  it('is rejected if an action would write it [S3.35]', async () => {
    const feed = clusternetEnv.feed('any');
    const overrides = [{ name: 'o', type: 'MergePatch', value: '{a: [' }];
    expect(await localization({ name: 'x', feed, overrides }).run()).toMatchObject({
      kind: 'failed',
      reason: 'InvalidOverride',
      effect: 'None',
    });
  });
});

describe('ApplyLater', () => {
  it('changes nothing in the cluster, and the action reports that [S3.31]', async () => {
    const { feed, base } = await deployed('a');
    const later = localization({
      name: `${feed.name}-later`,
      overridePolicy: 'ApplyLater',
      feed,
      overrides: [{ name: 'mode', type: 'MergePatch', value: 'data: {mode: active}' }],
    });
    expect(await later.run()).toMatchObject({ kind: 'succeeded', message: containing('ApplyLater') });
    const after = await deployed('a');
    expect(await modeIn('a', feed)).toBe('standby');
    await after.base.undo();
    await later.undo();
    await base.undo();
  });
});

describe('Localizations of equal priority', () => {
  it('cause a warning, because the winner is unpredictable [S3.34]', async () => {
    const { feed, base } = await deployed('a');
    const make = (name: string, priority: number): ActionDriver =>
      localization({
        name: `${feed.name}-${name}`,
        priority,
        feed,
        overrides: [{ name: 'mode', type: 'MergePatch', value: `data: {mode: ${name}}` }],
      });
    const [first, equal, higher] = [make('first', 600), make('equal', 600), make('higher', 700)];
    expect(await first.run()).not.toHaveProperty('message');
    expect(await equal.run()).toMatchObject({
      kind: 'succeeded',
      message: matching(/Localization .*-first in .* same priority 600/),
    });
    expect(await higher.run()).not.toHaveProperty('message');
    await pollUntilEqual(() => modeIn('a', feed), 'higher');
    for (const action of [higher, equal, first]) await action.undo();
    await pollUntilEqual(() => modeIn('a', feed), 'standby');
    await base.undo();
  });
});

describe('a JSONPatch whose path does not exist', () => {
  const patch = (feed: Feed, name: string, value: string, priority = 500): ActionDriver =>
    localization({
      name: `${feed.name}-${name}`,
      priority,
      feed,
      overrides: [{ name: 'patch', type: 'JSONPatch', value }],
    });

  it('is rejected, because Clusternet would silently skip it [S3.35]', async () => {
    const { feed, base } = await deployed('a');
    const value = '[{op: replace, path: /data/mode, value: active}, {op: remove, path: /data/no}]';
    expect(await patch(feed, 'missing', value).run()).toMatchObject({
      kind: 'failed',
      reason: 'InvalidOverride',
      effect: 'None',
      message: matching(/overrides\[0\] "patch": operation 2 refers to path \/data\/no/),
    });
    await testEnv.kube.create({
      apiVersion: APPS,
      kind: 'Localization',
      metadata: { name: `${feed.name}-sent`, namespace: clusternetEnv.namespaceOf('a') },
      spec: { overridePolicy: 'ApplyNow', feed, overrides: [{ name: 'p', type: 'JSONPatch', value }] },
    });
    const after = await deployed('a');
    expect(await modeIn('a', feed)).toBe('standby');
    await after.base.undo();
    await testEnv.kube.delete({
      apiVersion: APPS,
      kind: 'Localization',
      namespace: clusternetEnv.namespaceOf('a'),
      name: `${feed.name}-sent`,
    });
    await base.undo();
  });

  it('is sent with a warning if it replaces a missing key, which Clusternet adds [S3.35]', async () => {
    const { feed, base } = await deployed('a');
    const adds = patch(feed, 'new', '[{op: replace, path: /data/extra, value: x}]');
    expect(await adds.run()).toMatchObject({
      kind: 'succeeded',
      message: matching(/operation 1 replaces \/data\/extra, which .* v0\.18 adds/),
    });
    await pollUntilEqual(async () => (await clusternetEnv.getObject('a', feed))?.data, {
      mode: 'standby',
      extra: 'x',
    });
    await adds.undo();
    await pollUntilEqual(async () => (await clusternetEnv.getObject('a', feed))?.data, { mode: 'standby' });
    await base.undo();
  });

  it('is accepted if an earlier override creates the path, in the same Localization or one of lower priority [S3.35]', async () => {
    const { feed, base } = await deployed('a');
    const adds = patch(feed, 'adds', '[{op: add, path: /data/extra, value: x}]', 100);
    expect(await adds.run()).toMatchObject({ kind: 'succeeded' });
    const uses = patch(
      feed,
      'uses',
      '[{op: test, path: /data/extra, value: x}, {op: remove, path: /data/extra}]',
    );
    expect(await uses.run()).toMatchObject({ kind: 'succeeded' });
    await pollUntilEqual(async () => (await clusternetEnv.getObject('a', feed))?.data, { mode: 'standby' });
    await uses.undo();
    await adds.undo();
    await base.undo();
  });

  it('is left to Clusternet if the path is inside a string field', async () => {
    const feed = clusternetEnv.feed(unique('web'));
    await clusternetEnv.manifest(feed, { data: { config: '{"level": 1}' } });
    const base = subscription({ name: feed.name, feeds: [feed], subscribers: clusternetEnv.to('a') });
    await base.run();
    const field = localization({
      name: `${feed.name}-field`,
      feed,
      overrides: [
        {
          name: 'level',
          type: 'FieldJSONPatch',
          fieldPath: '/data/config',
          fieldFormat: 'JSON',
          value: '[{op: replace, path: /level, value: 2}]',
        },
      ],
    });
    expect(await field.run()).toMatchObject({ kind: 'succeeded' });
    await pollUntilEqual(
      async () => JSON.parse((await clusternetEnv.getObject('a', feed))?.data?.config ?? 'null') as unknown,
      {
        level: 2,
      },
    );
    await field.undo();
    await base.undo();
  });
});

describe('a removal', () => {
  it('that lags is waited for until the object is gone from the cluster [S3.40]', async () => {
    const { feed } = await deployed('a');
    await clusternetEnv.setFault('a', 'lag', '3');
    const remove = subscription({ operation: 'Delete', name: feed.name });
    await remove.capture();
    const result = await remove.run();
    await clusternetEnv.setFault('a', 'lag', null);
    expect(result).toMatchObject({ kind: 'succeeded' });
    expect(result).not.toHaveProperty('outputs.stopUnconfirmed');
    expect(await clusternetEnv.getObject('a', feed)).toBeUndefined();
  });

  it('that is still pending in Clusternet is unconfirmed, even though the Subscription is gone [S3.40]', async () => {
    const { feed } = await deployed('a');
    await clusternetEnv.setFault('a', 'lag', '60');
    const remove = subscription({ operation: 'Delete', name: feed.name }, { timeoutMs: 5000 });
    await remove.capture();
    const result = await remove.run();
    expect(result).toMatchObject({
      kind: 'succeeded',
      message: matching(/^StopUnconfirmed: .*\/site-a is not responding to Clusternet, .*Description /),
      outputs: { stopUnconfirmed: [clusternetEnv.binding('a')] },
    });
    expect(await testEnv.kube.get(key(feed.name))).toBeUndefined();
    expect(await modeIn('a', feed)).toBe('standby');
    await clusternetEnv.setFault('a', 'lag', null);
    await pollUntilEqual(() => modeIn('a', feed), undefined);
  });

  it('that leaves the object in the cluster is not confirmed [S3.40]', async () => {
    const { feed } = await deployed('a');
    const child = clusternetEnv.child('a').kube;
    await child.patch(feed, { metadata: { finalizers: ['example.com/hold'] } }, { kind: 'merge' });
    const remove = subscription({ operation: 'Delete', name: feed.name }, { timeoutMs: 6000 });
    await remove.capture();
    expect(await remove.run()).toMatchObject({
      kind: 'succeeded',
      message: matching(/^StopUnconfirmed: .*\/site-a still has ConfigMap .*being deleted/),
      outputs: { stopUnconfirmed: [clusternetEnv.binding('a')] },
    });
    await child.patch(feed, { metadata: { finalizers: null } }, { kind: 'merge' });
  });

  it('from an unreachable cluster leaves the workload running, also on undo [S3.41]', async () => {
    const { feed, base } = await deployed('b');
    await clusternetEnv.setFault('b', 'notReady', 'yes');
    const result = await base.undo();
    await clusternetEnv.setFault('b', 'notReady', null);
    expect(result).toMatchObject({
      kind: 'succeeded',
      message: containing(`StopUnconfirmed: ${clusternetEnv.binding('b')} is unreachable`),
      outputs: { stopUnconfirmed: [clusternetEnv.binding('b')] },
    });
    expect(await modeIn('b', feed)).toBe('standby');
    await clusternetEnv.child('b').kube.delete(feed);
  });
});

describe('drift, which Clusternet does not repair', () => {
  it('is reported by path, without values [S3.38]', async () => {
    const { feed, base } = await deployed('a');
    await clusternetEnv.child('a').kube.patch(feed, { data: { mode: 'changed by hand' } }, { kind: 'merge' });
    const again = subscription({ operation: 'Patch', name: feed.name, feeds: [feed] });
    const result = await again.run();
    expect(result).toMatchObject({
      kind: 'succeeded',
      message: matching(/drift, which Clusternet does not repair: .* in data\.mode$/),
    });
    await base.undo();
  });

  it('is not checked for a chart, and the message states that only the release status was used', async () => {
    const name = unique('chart');
    const chart = { apiVersion: APPS, kind: 'HelmChart', namespace: testEnv.namespace, name };
    await testEnv.kube.create({
      apiVersion: APPS,
      kind: 'HelmChart',
      metadata: { name, namespace: testEnv.namespace },
      spec: { repo: 'oci://example.org/charts', chart: 'web', targetNamespace: 'shop' },
    });
    const base = subscription({ name, feeds: [chart], subscribers: clusternetEnv.to('a') });
    const result = await base.run();
    expect(result).toMatchObject({
      kind: 'succeeded',
      message: matching(/not verified in .* a Helm chart are checked only through the release status/),
    });
    expect(result.message).not.toContain('verified ready');
    await base.undo();
    await testEnv.kube.delete(chart);
  });

  it('to zero replicas counts as not ready, as does a workload that its controller has not observed [S3.38]', async () => {
    const feed = clusternetEnv.feed(unique('app'), 'Deployment');
    const labels = { app: feed.name };
    const container = { name: 'main', image: 'example.invalid/app:1' };
    const template = { metadata: { labels }, spec: { containers: [container] } };
    await clusternetEnv.manifest(feed, {
      spec: { replicas: 2, selector: { matchLabels: labels }, template },
    });
    const block = { name: feed.name, feeds: [feed], subscribers: clusternetEnv.to('a') };
    const base = subscription(block, { timeoutMs: 8000 });
    expect(await base.run()).toMatchObject({
      kind: 'retry',
      reason: 'NotReady',
      // Clusternet sometimes creates two Bases, in which case the object is written twice.
      message: matching(/is waiting for its controller to observe generation \d/),
    });
    const child = clusternetEnv.child('a').kube;
    const count = { replicas: 2, updatedReplicas: 2, readyReplicas: 2, availableReplicas: 2 };
    const status = { observedGeneration: 2, ...count };
    await child.patch(feed, { spec: { replicas: 0 } }, { kind: 'merge' });
    await child.patch(feed, { status }, { kind: 'merge', subresource: 'status' });
    expect(await base.run()).toMatchObject({
      kind: 'retry',
      message: containing('is scaled to 0 but should have 2 replicas'),
    });
    await child.patch(feed, { spec: { replicas: 2 } }, { kind: 'merge' });
    await child.patch(
      feed,
      { status: { ...status, observedGeneration: 3 } },
      { kind: 'merge', subresource: 'status' },
    );
    expect(await base.run()).toMatchObject({ kind: 'succeeded', message: containing('verified ready in') });
    await base.undo();
  });
});

describe('a cluster that cannot be read', () => {
  it('is evaluated by its Description alone, and the message explains why [S3.38]', async () => {
    const { feed, base } = await deployed('a', 'b');
    await clusternetEnv.setCredentials('b', false);
    const again = subscription({ operation: 'Patch', name: feed.name, feeds: [feed] });
    const result = await again.run();
    await clusternetEnv.setCredentials('b', true);
    expect(result).toMatchObject({
      kind: 'succeeded',
      message: containing(
        `verified ready in ${clusternetEnv.binding('a')}; not verified in ${clusternetEnv.binding('b')}: it has no Secret`,
      ),
    });
    await base.undo();
  });
});
