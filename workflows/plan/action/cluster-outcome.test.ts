import { describe, expect, it } from 'vitest';
import type { ActionStatus, ClusterActionStatus } from '../../../api/plan/types.js';

import { mayHaveEffect } from '../../../api/plan/undo/action-effect.js';
import {
  addOutputs,
  applyInCluster,
  concludeClusters,
  concludeClusterUndo,
  reopenInCluster,
} from './cluster-outcome.js';

const cluster = (name: string, more: Partial<ClusterActionStatus>): ClusterActionStatus => ({
  cluster: `ns/${name}`,
  clusterID: name,
  phase: 'Succeeded',
  effect: 'Done',
  ...more,
});
const failed = (name: string): ClusterActionStatus =>
  cluster(name, { phase: 'Failed', reason: 'NotReady', message: `${name} broke`, effect: 'Unknown' });

describe('concludeClusters', () => {
  const conclude = (...clusters: ClusterActionStatus[]) => concludeClusters(clusters, 0, {});

  it('succeeds if all clusters succeed, and sums their retries', () => {
    expect(
      conclude(cluster('a', { retryCount: 2, round: 3 }), cluster('b', { retryCount: 1 })),
    ).toMatchObject({
      phase: 'Succeeded',
      message: '2 of 2 clusters done',
      round: 3,
      retryCount: 3,
    });
  });

  it('lists up to three failed clusters and reports the combined effect', () => {
    expect(conclude(...['a', 'b', 'c', 'd'].map(failed), cluster('e', {}))).toMatchObject({
      phase: 'Failed',
      reason: 'NotReady',
      effect: 'Done',
      message: '1 of 5 clusters done; failed in ns/a: a broke; ns/b: b broke; ns/c: c broke and 1 more',
    });
  });

  it('fails as interrupted if a cluster never started', () => {
    const interrupted = cluster('b', {
      phase: 'Skipped',
      reason: 'Cancelled',
      message: 'cancelled',
      effect: 'None',
    });
    expect(conclude(cluster('a', {}), interrupted)).toMatchObject({ phase: 'Failed', reason: 'Cancelled' });
  });

  it('is skipped if every cluster was skipped, for any reason', () => {
    const skipped = cluster('a', { phase: 'Skipped', reason: 'Cancelled', message: 'm', effect: 'None' });
    expect(conclude(skipped)).toMatchObject({ phase: 'Skipped', reason: 'Cancelled', message: 'm' });
  });

  it('fails if every cluster was skipped but an earlier round had an effect', () => {
    const skipped = cluster('a', { phase: 'Skipped', reason: 'Cancelled', message: 'm', effect: 'Done' });
    expect(conclude(skipped)).toMatchObject({ phase: 'Failed', reason: 'Cancelled', effect: 'Done' });
  });

  it('succeeds even if a cluster was removed before its turn', () => {
    const gone = cluster('b', { phase: 'Skipped', reason: 'ClusterGone', message: 'gone', effect: 'None' });
    expect(conclude(cluster('a', {}), gone)).toMatchObject({
      phase: 'Succeeded',
      message: '1 of 2 clusters done; skipped in ns/b: gone',
    });
  });

  it('succeeds without any cluster', () => {
    expect(conclude()).toMatchObject({ phase: 'Succeeded', message: '0 of 0 clusters done' });
  });
});

it('truncates the message of each cluster', () => {
  const status = cluster('a', { phase: 'Running' });
  applyInCluster(status, { phase: 'Succeeded', message: 'x'.repeat(5000), round: 0, retryCount: 0 });
  expect(status.message).toHaveLength(400);
});

it('keeps the references needed to undo the action in a cluster', () => {
  const status = cluster('a', { phase: 'Running' });
  const priorRef = { name: 'p', key: 'k', digest: 'd' };
  const subscriptionRef = { apiVersion: 'v1', kind: 'Subscription', namespace: 'ns', name: 'sub', uid: 'u' };
  applyInCluster(status, {
    phase: 'Succeeded',
    outputs: { priorRef, subscriptionRef },
    round: 0,
    retryCount: 0,
  });
  expect(status).toMatchObject({ priorRef, subscription: 'sub' });
});

it('collects the objects created in all clusters and keeps the latest entry for each', () => {
  const status = { name: 'a', phase: 'Running' } as ActionStatus;
  const objectRef = (name: string, uid: string) => ({ apiVersion: 'v1', kind: 'ConfigMap', name, uid });
  for (const created of [[objectRef('x', '1')], [objectRef('y', '2')], [objectRef('x', '3')]])
    addOutputs(status, { phase: 'Succeeded', outputs: { created }, round: 0, retryCount: 0 });
  expect(status.outputs?.created?.map(({ name, uid }) => [name, uid])).toEqual([
    ['y', '2'],
    ['x', '3'],
  ]);
  addOutputs(status, { phase: 'Skipped', reason: 'WhenFalse', message: '', round: 0, retryCount: 0 });
  expect(status.outputs?.created).toHaveLength(2);
});

it('reopens a cluster for a retry unless it succeeded or was removed', () => {
  const again = failed('a');
  reopenInCluster(again);
  expect(again).toMatchObject({ phase: 'Pending', effect: 'Unknown' });
  expect(again).not.toHaveProperty('message');
  for (const closed of [cluster('b', {}), cluster('c', { phase: 'Skipped', reason: 'ClusterGone' })]) {
    const before = { ...closed };
    reopenInCluster(closed);
    expect(closed).toEqual(before);
  }
});

it('determines whether the action may have taken effect in a cluster', () => {
  expect(mayHaveEffect(cluster('a', {}))).toBe(true);
  expect(mayHaveEffect({ cluster: 'ns/a', clusterID: 'a', phase: 'Failed' })).toBe(true);
  expect(mayHaveEffect(cluster('a', { phase: 'Failed', effect: 'None' }))).toBe(false);
  expect(mayHaveEffect({ cluster: 'ns/a', clusterID: 'a', phase: 'Skipped' })).toBe(false);
});

it.each([
  ['MayHaveRun', 'Skipped'],
  ['ConflictSkipped', 'Skipped'],
  ['NothingToUndo', 'Succeeded'],
])('an undo that ends with %s in one cluster is %s', (reason, phase) => {
  const outcome = concludeClusterUndo([cluster('a', {}), cluster('b', { phase: 'Skipped', reason })], 0);
  expect([outcome.phase, outcome.reason]).toEqual([phase, phase === 'Skipped' ? reason : undefined]);
});

it('a per-cluster undo is not done while one part is in another cluster [S10.7]', () => {
  const parts = [{ phase: 'Succeeded' }, { phase: 'Skipped', reason: 'InOtherCluster' }];
  expect(concludeClusterUndo(parts, 0)).toMatchObject(parts[1]);
});

it('a per-cluster undo reports first what another revert can still undo [S10.7]', () => {
  const parts = ['LeftInOtherCluster', 'ConflictSkipped'].map((reason) => ({ phase: 'Skipped', reason }));
  expect(concludeClusterUndo(parts, 0)).toMatchObject(parts[1]);
});
