import { describe, expect, it, vi } from 'vitest';
import { LABELS } from '../../../api/core/group.js';
import { createNamespaceLabelReader, withFencedClient } from './fence.js';

const OPEN = { [LABELS.drillTarget]: 'allowed' };
const FENCE = { namespaces: ['drill'], clusters: ['test.example:6443'], placements: ['shop/web'] };

function open({ live, patched = {}, ...setup }: Record<string, unknown> = {}) {
  const writes: string[] = [];
  const write = (verb: string) =>
    vi.fn((...args: { dryRun?: boolean }[]) => {
      if (args.at(-1)?.dryRun !== true) writes.push(verb);
      return Promise.resolve(patched);
    });
  const kube = {
    resolve: (_: string, kind: string) => Promise.resolve({ namespaced: kind !== 'Node' }),
    get: () => Promise.resolve(live),
    ...Object.fromEntries(['create', 'replace', 'patch', 'delete', 'raw'].map((verb) => [verb, write(verb)])),
  };
  const readLabels = () => Promise.resolve(OPEN);
  return {
    writes,
    kube: withFencedClient(kube as never, {
      fence: FENCE,
      actionType: 'KubernetesResource',
      target: undefined,
      readLabels,
      ...setup,
    }),
  };
}
const key = (kind: string, namespace = 'drill', apiVersion = 'v1') => ({
  apiVersion,
  kind,
  namespace,
  name: 'web',
});
const MERGE = { kind: 'merge' } as const;

describe('the fenced client [O4.3]', () => {
  it('ignores the namespace of a cluster-scoped object, and lets dry runs pass', async () => {
    const { kube, writes } = open();
    await expect(kube.delete(key('Node'))).rejects.toThrow('because it is cluster-scoped');
    await expect(kube.raw({ method: 'POST', path: '/x' })).rejects.toThrow('POST /x is outside');
    await kube.patch(key('Secret', 'shop'), {}, { ...MERGE, dryRun: true });
    await kube.delete(key('Secret'));
    expect(writes).toEqual(['delete']);
  });

  it('writes to a target only if its API server is listed', async () => {
    await open({ target: new URL('https://test.example:6443') }).kube.delete(key('Secret'));
    await expect(
      open({ target: new URL('https://test.example') }).kube.delete(key('Secret')),
    ).rejects.toThrow(
      "test.example:443 is outside the drill's fence: spec.drill.fence.clusters allows test.example:6443",
    );
  });

  it('lets only a Failover write a DRPlacementControl, and only a listed one', async () => {
    const control = (namespace: string) =>
      key('DRPlacementControl', namespace, 'ramendr.openshift.io/v1alpha1');
    await expect(open().kube.patch(control('drill'), {}, MERGE)).rejects.toThrow(
      'Drover itself acts on this kind',
    );
    const { kube, writes } = open({ actionType: 'Failover' });
    await expect(kube.patch(control('drill'), {}, MERGE)).rejects.toThrow('fence.placements allows shop/web');
    await kube.patch(control('shop'), {}, MERGE);
    expect(writes).toEqual(['patch']);
  });

  it('checks the clusters that a Subscription selects before and after a write', async () => {
    const subscription = key('Subscription', 'drill', 'apps.clusternet.io/v1alpha1');
    const selecting = (...labels: object[]) => ({
      spec: { subscribers: labels.map((matchLabels) => ({ clusterAffinity: { matchLabels } })) },
    });
    const patch = (live: object, patched: object) =>
      open({ live, patched }).kube.patch(subscription, {}, MERGE);
    await patch(selecting(OPEN), selecting(OPEN, { ...OPEN, site: 'b' }));
    await expect(patch(selecting(OPEN), selecting(OPEN, { site: 'b' }))).rejects.toThrow(
      'subscribers[1].clusterAffinity.matchLabels must select',
    );
    await expect(patch(selecting({}), selecting(OPEN))).rejects.toThrow('subscribers[0]');
    await expect(open({ live: selecting({}) }).kube.delete(subscription)).rejects.toThrow('subscribers[0]');
  });
});

it('notices a new label at once, and a removed one after five seconds [O4.4]', async () => {
  let [now, labels] = [0, {}];
  const kube = { server: 'a', get: () => Promise.resolve({ metadata: { labels } }) } as never;
  const read = createNamespaceLabelReader(() => now);
  expect(await read(kube, 'drill')).toEqual({});
  labels = OPEN;
  expect(await read(kube, 'drill')).toEqual(OPEN);
  [now, labels] = [4999, {}];
  expect(await read(kube, 'drill')).toEqual(OPEN);
  now = 5000;
  expect(await read(kube, 'drill')).toEqual({});
});
