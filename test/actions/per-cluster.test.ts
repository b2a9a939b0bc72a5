/** Per-cluster Subscriptions, tested through the bridge, Temporal and the worker against the Clusternet simulator. */
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { pollUntilEqual } from '../support/poll-expect.js';
import { createSubscriptionHandler } from '../../activities/plan/actions/clusternet/subscription.js';
import { withPerClusterMode } from '../../activities/plan/actions/clusternet/subscription-clusters.js';
import { ANNOTATIONS, API_VERSION } from '../../api/core/group.js';
import type { Action, DRPlanExecution } from '../../api/plan/types.js';
import type { KubeObject } from '../../kube/object.js';
import { containing, openActionTestEnvironment, createActionDriver } from '../support/attempts.js';
import type { ActionTestEnvironment } from '../support/attempts.js';
import { restartDeadComponents, kill, repairStack } from '../support/stack-processes.js';
import { servers } from '../support/servers.js';
import { APPS, openSites } from '../support/sites.js';
import type { Sites } from '../support/sites.js';
import { actionAt, condition, openStack } from '../support/stack.js';
import type { Stack } from '../support/stack.js';

let stack: Stack;
let sites: Sites;
let testEnv: ActionTestEnvironment;
beforeAll(async () => {
  [stack, testEnv] = await Promise.all([
    openStack('clusters'),
    openActionTestEnvironment(servers.kubeconfig),
  ]);
  sites = await openSites(stack.kube, { sites: ['a', 'b', 'c'], feeds: ['web', 'shop'] });
});
afterEach(repairStack);
afterAll(async () => {
  await sites.close();
  await testEnv.close();
  await stack.close();
});

const rollout = (
  name: string,
  more: Partial<Action> = {},
  block: Record<string, unknown> = {},
  targets = ['a', 'b', 'c'],
): Action => ({
  name,
  type: 'Subscription',
  waitReady: true,
  clusterExecutionMode: 'PerCluster',
  timeout: '2m',
  subscription: {
    name,
    spec: {
      feeds: [sites.feed('web')],
      subscribers: [{ clusterAffinity: sites.affinity(...targets) }],
      ...block,
    },
  },
  ...more,
});

interface Child extends KubeObject {
  spec: { feeds: unknown[]; subscribers: unknown[] };
}
const childName = (name: string, site: string): string => `${name}--${sites.namespaceOf(site)}.site-${site}`;
const child = (name: string, site: string, namespace = stack.namespace) =>
  stack.kube.get<Child>({ apiVersion: APPS, kind: 'Subscription', namespace, name: childName(name, site) });
const uidOf = async (name: string, site: string): Promise<string | undefined> =>
  (await child(name, site))?.metadata.uid;
const phases = (execution: DRPlanExecution, action = 0): string[] =>
  (actionAt(execution, 0, 0, action)?.clusterStatuses ?? []).map(
    ({ cluster, phase, reason }) =>
      `${cluster.split('site-').at(-1) ?? ''} ${phase}${reason === undefined ? '' : ` ${reason}`}`,
  );
const untilPhases = (execution: DRPlanExecution, expected: string[], action = 0) =>
  stack.until(execution, (now) => phases(now, action).join() === expected.join());

describe('a Subscription per cluster', () => {
  it('is created for each cluster, reports the state of each, and is removed everywhere by a revert [S3.42]', async () => {
    await stack.simplePlan('each', [rollout('each')]);
    const execution = await stack.ended(await stack.execute('each'));
    expect(execution.status?.phase).toBe('Succeeded');
    expect(phases(execution)).toEqual(['a Succeeded', 'b Succeeded', 'c Succeeded']);
    const status = actionAt(execution, 0, 0, 0);
    const a = await child('each', 'a');
    expect(status).toMatchObject({
      message: '3 of 3 clusters done',
      outputs: {
        subscriptionRefs: expect.arrayContaining([expect.objectContaining({ uid: a?.metadata.uid })]),
      },
      clusterStatuses: [
        {
          cluster: sites.bindingOf('a'),
          clusterID: sites.clusterIdOf('a'),
          message: containing(`applied in ${sites.bindingOf('a')}`),
        },
        {},
        {},
      ],
    });
    expect(status?.outputs?.subscriptionRefs).toHaveLength(3);
    expect(a?.spec.subscribers).toEqual([
      { clusterAffinity: { matchLabels: { 'clusters.clusternet.io/cluster-id': sites.clusterIdOf('a') } } },
    ]);
    expect(await sites.deployed('b')).toEqual({ web: { mode: 'standby' } });

    const revert = await stack.ended(await stack.revert(execution));
    expect(condition(revert, 'FullyReverted')).toMatchObject({ status: 'True' });
    expect(phases(revert)).toEqual(['a Succeeded', 'b Succeeded', 'c Succeeded']);
    for (const site of ['a', 'b', 'c']) expect(await child('each', site)).toBeUndefined();
    await pollUntilEqual(() => sites.deployed('a'), {});
  });

  it('resumes after the worker is killed, without repeating completed clusters [S3.42]', async () => {
    await sites.fail('b', 'image cannot be pulled');
    await stack.simplePlan('killed', [rollout('killed', { maxConcurrentClusters: 1 })]);
    const execution = await stack.execute('killed');
    await untilPhases(execution, ['a Succeeded', 'b Running', 'c Pending']);
    await pollUntilEqual(async () => (await uidOf('killed', 'b')) !== undefined, true);
    const before = [await uidOf('killed', 'a'), await uidOf('killed', 'b')];
    await kill('worker');
    await sites.fail('b', null);
    await restartDeadComponents();
    const ended = await stack.ended(execution);
    expect(ended.status?.phase).toBe('Succeeded');
    expect([await uidOf('killed', 'a'), await uidOf('killed', 'b')]).toEqual(before);
    expect((await child('killed', 'a'))?.metadata.generation).toBe(1);
    const { items } = await stack.kube.list(
      { apiVersion: APPS, kind: 'Subscription' },
      { namespace: stack.namespace },
    );
    expect(items.filter(({ metadata }) => metadata.name.startsWith('killed'))).toHaveLength(3);
    await stack.ended(await stack.revert(ended));
  });

  it('stops the rollout when cancelled, and a revert undoes the clusters that had started [S3.43]', async () => {
    await sites.fail('b', 'image cannot be pulled');
    await stack.simplePlan('stopped', [rollout('stopped', { maxConcurrentClusters: 1 })]);
    const execution = await stack.execute('stopped');
    await untilPhases(execution, ['a Succeeded', 'b Running', 'c Pending']);
    await pollUntilEqual(async () => (await uidOf('stopped', 'b')) !== undefined, true);
    await stack.kube.patch(
      {
        apiVersion: API_VERSION,
        kind: 'DRPlanExecution',
        namespace: stack.namespace,
        name: execution.metadata.name,
      },
      { metadata: { annotations: { [ANNOTATIONS.cancel]: 'true' } } },
      { kind: 'merge' },
    );
    const ended = await stack.ended(execution);
    await sites.fail('b', null);
    expect(ended.status?.phase).toBe('Cancelled');
    expect(phases(ended)).toEqual(['a Succeeded', 'b Failed Cancelled', 'c Skipped Cancelled']);
    expect(await child('stopped', 'c')).toBeUndefined();
    const revert = await stack.ended(await stack.revert(ended));
    expect(condition(revert, 'FullyReverted')).toMatchObject({ status: 'True' });
    expect(phases(revert)).toEqual(['a Succeeded', 'b Succeeded']);
    for (const site of ['a', 'b']) expect(await child('stopped', site)).toBeUndefined();
  });

  it('keeps its initial set of clusters: it skips a removed cluster and ignores a new one [S3.43]', async () => {
    await sites.add('d');
    await sites.fail('a', 'image cannot be pulled');
    await stack.simplePlan('changed', [
      rollout('changed', { maxConcurrentClusters: 1 }, {}, ['a', 'd', 'e']),
      rollout('after', { maxConcurrentClusters: 1 }, {}, ['a', 'd', 'e']),
    ]);
    const execution = await stack.execute('changed');
    await untilPhases(execution, ['a Running', 'd Pending']);
    await sites.remove('d');
    await sites.add('e');
    await sites.fail('a', null);
    const ended = await stack.ended(execution);
    expect(phases(ended)).toEqual(['a Succeeded', 'd Skipped ClusterGone']);
    expect(phases(ended, 1)).toEqual(['a Succeeded', 'd Skipped ClusterGone']);
    expect(await child('changed', 'e')).toBeUndefined();
    expect(ended.status?.phase).toBe('Succeeded');
    await stack.ended(await stack.revert(ended));
  });

  it('is deleted for every cluster, and recreated by a revert [S3.42]', async () => {
    await stack.simplePlan('kept', [rollout('kept', {}, {}, ['a', 'b'])]);
    await stack.ended(await stack.execute('kept'));
    const old = await uidOf('kept', 'a');
    await stack.simplePlan('removal', [
      {
        ...rollout('kept'),
        subscription: { name: 'kept', operation: 'Delete' },
      },
    ]);
    const removal = await stack.ended(await stack.execute('removal'));
    expect(phases(removal)).toEqual(['a Succeeded', 'b Succeeded']);
    expect(await child('kept', 'a')).toBeUndefined();
    await stack.ended(await stack.revert(removal));
    const now = await child('kept', 'a');
    expect(now?.metadata.uid).not.toBe(old);
    expect(now?.spec.feeds).toEqual([sites.feed('web')]);
    for (const site of ['a', 'b']) {
      await stack.kube.delete({
        apiVersion: APPS,
        kind: 'Subscription',
        namespace: stack.namespace,
        name: childName('kept', site),
      });
    }
  });
});

describe('one cluster of several', () => {
  const handler = withPerClusterMode(createSubscriptionHandler({ finalizerWaitMs: 10_000 }));

  it('does not adopt a Subscription with the same name that is not its own [S3.42]', async () => {
    const { name: _, ...action } = rollout('taken');
    const lifecycle = createActionDriver(testEnv, handler, action);
    const attempt = lifecycle.attempt();
    const { at } = attempt.task;
    const part = {
      ...attempt,
      task: {
        ...attempt.task,
        at: { ...at, cluster: sites.bindingOf('a') },
        clusterId: sites.clusterIdOf('a'),
      },
    };
    await stack.kube.create({
      apiVersion: APPS,
      kind: 'Subscription',
      metadata: { name: childName('taken', 'a'), namespace: testEnv.namespace },
      spec: { feeds: [sites.feed('shop')], subscribers: [{ clusterAffinity: sites.affinity('b') }] },
    });
    expect(await handler.run(part)).toMatchObject({
      kind: 'failed',
      reason: 'AlreadyExists',
      effect: 'None',
    });
    expect((await child('taken', 'a', testEnv.namespace))?.spec.feeds).toEqual([sites.feed('shop')]);
    await stack.kube.delete({
      apiVersion: APPS,
      kind: 'Subscription',
      namespace: testEnv.namespace,
      name: childName('taken', 'a'),
    });
  });

  it('stops waiting when its cluster is removed', async () => {
    await sites.add('f');
    await sites.fail('f', 'image cannot be pulled');
    const { name: _, ...action } = rollout('lost');
    const lifecycle = createActionDriver(testEnv, handler, action);
    const attempt = lifecycle.attempt();
    const { at } = attempt.task;
    const running = handler.run({
      ...attempt,
      task: {
        ...attempt.task,
        at: { ...at, cluster: sites.bindingOf('f') },
        clusterId: sites.clusterIdOf('f'),
      },
    });
    await pollUntilEqual(
      async () => (await child('lost', 'f', testEnv.namespace))?.metadata.uid !== undefined,
      true,
    );
    await sites.remove('f');
    expect(await running).toMatchObject({
      kind: 'failed',
      reason: 'ClusterGone',
      effect: 'Done',
      outputs: { created: [{ name: childName('lost', 'f') }] },
    });
  });
});
