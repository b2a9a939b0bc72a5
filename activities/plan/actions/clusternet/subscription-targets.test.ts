import { describe, expect, it } from 'vitest';
import type { ManagedCluster } from './clusternet.js';
import { findUnreachableBindings } from './clusternet.js';
import { selectSubscriberClusters } from './subscription-targets.js';

const cluster = (site: string, ready = 'True'): ManagedCluster => ({
  metadata: { name: `site-${site}`, namespace: `ns-${site}`, labels: { site } },
  status: { conditions: [{ type: 'Ready', status: ready }] },
});
const clusters = [cluster('a'), cluster('b', 'Unknown')];
const to = (site: string) => ({ clusterAffinity: { matchLabels: { site } } });

describe('selectSubscriberClusters', () => {
  it('combines the matches of all subscribers and warns about subscribers that match nothing', () => {
    const targets = selectSubscriberClusters([to('a'), to('z')], clusters);
    expect(targets).toMatchObject({ ok: true, matched: [clusters[0]] });
    expect(targets).toHaveProperty('warning', 'no ManagedCluster matches subscribers[1]');
  });
  it('treats an empty affinity as all clusters', () => {
    expect(selectSubscriberClusters([{ clusterAffinity: {} }], clusters)).toEqual({
      ok: true,
      matched: clusters,
    });
  });
  it('rejects subscribers that match no cluster, and lists the known clusters', () => {
    expect(selectSubscriberClusters([to('z')], clusters)).toMatchObject({
      ok: false,
      reason: 'NoMatchingCluster',
    });
    expect(selectSubscriberClusters([to('z')], clusters)).toHaveProperty(
      'message',
      expect.stringContaining('ns-a/site-a'),
    );
    expect(selectSubscriberClusters([{ clusterAffinity: {} }], [])).toMatchObject({
      ok: false,
      reason: 'NoMatchingCluster',
    });
  });
  it.each([
    [undefined],
    [[]],
    [[{}]],
    [[{ clusterAffinity: null }]],
    [[{ clusterAffinity: { matchLabels: [] } }]],
  ])('rejects %j', (subscribers) => {
    expect(selectSubscriberClusters(subscribers, clusters)).toMatchObject({
      ok: false,
      reason: 'InvalidSpec',
    });
  });
  it('detects an invalid selector even when there are no clusters', () => {
    expect(
      selectSubscriberClusters(
        [{ clusterAffinity: { matchExpressions: [{ key: 'a', operator: '?' }] } }],
        [],
      ),
    ).toMatchObject({
      reason: 'InvalidSpec',
    });
  });
});

describe('unreachable clusters', () => {
  it('lists clusters that are not Ready or are unknown', () => {
    expect(findUnreachableBindings(['ns-a/site-a'], clusters)).toEqual([]);
    expect(findUnreachableBindings(['ns-a/site-a', 'ns-b/site-b', 'ns-c/gone'], clusters)).toEqual([
      'ns-b/site-b',
      'ns-c/gone',
    ]);
  });
});
