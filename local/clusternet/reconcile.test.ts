import { beforeEach, describe, expect, it } from 'vitest';
import type { TypedObject } from '../../kube/object.js';
import { applyClusternetMergePatch, type Json } from './json-patch.js';
import { clusternetNames, simulatorAnnotations } from './labels.js';
import { reconcileClusternet } from './reconcile.js';
import { manifestNamespace } from './sites.js';
import {
  clusternetResources,
  type Description,
  type Feed,
  type ManagedCluster,
  type ClusternetResource,
  type ClusternetSnapshot,
} from './world.js';

/** A fake API server that stores objects, applies writes, and removes deleted objects that have no finalizers. */
class Store {
  readonly objects = new Map<ClusternetResource, TypedObject[]>();
  readonly warnings: string[] = [];
  /** The Description generations, by UID, that the deployer for real child clusters has handled. */
  readonly handled = new Map<string, number>();
  now = new Date('2026-01-01T00:00:00Z');
  #uid = 0;

  add(
    resource: ClusternetResource,
    object: { metadata: TypedObject['metadata']; [field: string]: unknown },
  ): TypedObject {
    const { group, kind } = clusternetResources[resource];
    const full: TypedObject = {
      ...structuredClone(object),
      apiVersion: group,
      kind,
      metadata: { ...structuredClone(object.metadata), uid: `uid-${++this.#uid}`, generation: 1 },
    };
    this.objects.set(resource, [...this.all(resource), full]);
    return full;
  }

  all(resource: ClusternetResource): TypedObject[] {
    return this.objects.get(resource) ?? [];
  }

  find(resource: ClusternetResource, name: string, namespace?: string): TypedObject | undefined {
    return this.all(resource).find((o) => o.metadata.name === name && o.metadata.namespace === namespace);
  }

  patch(resource: ClusternetResource, name: string, namespace: string | undefined, body: object): void {
    const changed = this.all(resource).map((o) =>
      o.metadata.name === name && o.metadata.namespace === namespace
        ? (applyClusternetMergePatch(o as unknown as Json, body as Json) as unknown as TypedObject)
        : o,
    );
    this.objects.set(resource, changed);
    this.#collect(resource);
  }

  delete(resource: ClusternetResource, name: string, namespace?: string): void {
    this.patch(resource, name, namespace, { metadata: { deletionTimestamp: '2026-01-01T00:00:01Z' } });
  }

  #collect(resource: ClusternetResource): void {
    const gone = (o: TypedObject): boolean =>
      o.metadata.deletionTimestamp !== undefined && (o.metadata.finalizers ?? []).length === 0;
    this.objects.set(
      resource,
      this.all(resource).filter((o) => !gone(o)),
    );
  }

  world(): ClusternetSnapshot {
    const all = (Object.keys(clusternetResources) as ClusternetResource[]).map((r) => [r, this.all(r)]);
    return { ...Object.fromEntries(all), handled: this.handled } as ClusternetSnapshot;
  }

  /** Reconciles until there are no more writes. Throws if that takes more than 30 passes. */
  settle(): void {
    for (let pass = 0; pass < 30; pass++) {
      const writes = reconcileClusternet(this.world(), this.now);
      for (const write of writes) {
        if (write.op === 'create') this.add(write.resource, write.object);
        else if (write.op === 'patch') this.patch(write.resource, write.name, write.namespace, write.body);
        else if (write.op === 'delete') this.delete(write.resource, write.name, write.namespace);
        else if (write.op === 'warn')
          this.warnings.push(`${write.object.kind} ${write.reason}: ${write.message}`);
      }
      if (writes.every(({ op }) => op === 'warn' || op === 'deploy' || op === 'undeploy')) return;
    }
    throw new Error('the reconciliation never settles');
  }
}

const feed: Feed = { apiVersion: 'v1', kind: 'ConfigMap', name: 'settings', namespace: 'shop' };
let store: Store;

function cluster(site: string): void {
  store.add('managedclusters', {
    metadata: { name: `site-${site}`, namespace: `clusternet-site-${site}`, labels: { site } },
    spec: { clusterId: site, syncMode: 'Dual' },
  });
}

function manifest(mode = 'standby'): TypedObject {
  return store.add('manifests', {
    metadata: {
      name: 'configmaps.shop.settings',
      namespace: manifestNamespace,
      labels: {
        [clusternetNames.config.group]: '',
        [clusternetNames.config.version]: 'v1',
        [clusternetNames.config.kind]: 'ConfigMap',
        [clusternetNames.config.name]: 'settings',
        [clusternetNames.config.namespace]: 'shop',
      },
    },
    template: {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'settings', namespace: 'shop' },
      data: { mode, replicas: '1' },
    },
  });
}

function subscription(clusterAffinity: object): void {
  store.add('subscriptions', {
    metadata: { name: 'shop', namespace: 'default' },
    spec: { subscribers: [{ clusterAffinity }], feeds: [feed] },
  });
}

function localization(name: string, value: object | string, spec: object = {}): void {
  store.add('localizations', {
    metadata: { name, namespace: 'clusternet-site-a' },
    spec: {
      overridePolicy: 'ApplyNow',
      feed,
      overrides: [
        { name, type: 'MergePatch', value: typeof value === 'string' ? value : JSON.stringify(value) },
      ],
      ...spec,
    },
  });
}

function description(site: string): Description | undefined {
  return store
    .all('descriptions')
    .find(({ metadata }) => metadata.namespace === `clusternet-site-${site}`) as Description | undefined;
}

function data(site: string): unknown {
  const raw = description(site)?.spec.raw?.[0];
  return raw === undefined
    ? undefined
    : (JSON.parse(Buffer.from(raw, 'base64').toString()) as TypedObject)['data'];
}

function bound(): unknown {
  return (store.find('subscriptions', 'shop', 'default')?.['status'] as { bindingClusters?: string[] })
    ?.bindingClusters;
}

beforeEach(() => {
  store = new Store();
  cluster('a');
  cluster('b');
  manifest();
  store.settle();
});

describe('a ManagedCluster', () => {
  const ready = (): unknown =>
    (store.find('managedclusters', 'site-a', 'clusternet-site-a') as ManagedCluster).status?.conditions?.[0]
      ?.status;

  it('is Ready and keeps sending heartbeats', () => {
    const seen = (): unknown =>
      (store.find('managedclusters', 'site-a', 'clusternet-site-a') as ManagedCluster).status
        ?.lastObservedTime;
    expect(ready()).toBe('True');
    expect(seen()).toBe('2026-01-01T00:00:00Z');
    store.now = new Date('2026-01-01T00:01:00Z');
    store.settle();
    expect(seen()).toBe('2026-01-01T00:01:00Z');
  });

  it('can become unreachable and recover', () => {
    const annotate = (value: string | null): void =>
      store.patch('managedclusters', 'site-a', 'clusternet-site-a', {
        metadata: { annotations: { [simulatorAnnotations.notReady]: value } },
      });
    annotate('1');
    store.settle();
    expect(ready()).toBe('Unknown');
    subscription({});
    store.settle();
    expect(bound()).toEqual(['clusternet-site-b/site-b']);
    annotate(null);
    store.settle();
    annotate('1');
    store.settle();
    expect(bound()).toEqual(['clusternet-site-b/site-b']);
    expect(store.all('bases')).toHaveLength(1);
    const clusterTolerations = [{ key: 'clusters.clusternet.io/unschedulable', operator: 'Exists' }];
    store.patch('subscriptions', 'shop', 'default', { spec: { clusterTolerations } });
    store.settle();
    expect(bound()).toHaveLength(2);
    annotate(null);
    store.settle();
    expect(ready()).toBe('True');
    expect(bound()).toEqual(['clusternet-site-a/site-a', 'clusternet-site-b/site-b']);
  });
});

describe('a Subscription', () => {
  it('is deployed to the clusters its affinity selects', () => {
    subscription({ matchExpressions: [{ key: 'site', operator: 'In', values: ['a'] }] });
    store.settle();
    expect(bound()).toEqual(['clusternet-site-a/site-a']);
    expect(data('a')).toEqual({ mode: 'standby', replicas: '1' });
    expect(description('a')?.status?.phase).toBe('Success');
    expect(description('a')?.metadata.labels?.[clusternetNames.subscription.uid]).toBe(
      store.find('subscriptions', 'shop', 'default')?.metadata.uid,
    );
    expect(data('b')).toBeUndefined();
  });

  it('moves when its affinity changes', () => {
    subscription({ matchLabels: { site: 'a' } });
    store.settle();
    store.patch('subscriptions', 'shop', 'default', {
      spec: { subscribers: [{ clusterAffinity: { matchLabels: { site: 'b' } } }] },
    });
    store.settle();
    expect(bound()).toEqual(['clusternet-site-b/site-b']);
    expect(description('a')).toBeUndefined();
    expect(description('b')?.status?.phase).toBe('Success');
  });

  it('is undeployed everywhere, with a warning, when no cluster matches', () => {
    subscription({});
    store.settle();
    expect(store.all('bases')).toHaveLength(2);
    store.patch('subscriptions', 'shop', 'default', {
      spec: { subscribers: [{ clusterAffinity: { matchLabels: { site: 'typo' } } }] },
    });
    store.settle();
    expect(bound()).toBeUndefined();
    expect(store.all('bases')).toHaveLength(0);
    expect(store.warnings.join()).toContain('FailedScheduling');
  });

  it('waits for its Bases to be deleted, but they do not wait for their Descriptions', () => {
    subscription({});
    store.settle();
    store.patch('managedclusters', 'site-a', 'clusternet-site-a', {
      metadata: { annotations: { [simulatorAnnotations.lag]: '5' } },
    });
    store.delete('subscriptions', 'shop', 'default');
    expect(store.all('subscriptions')).toHaveLength(1);
    store.settle();
    expect(store.all('subscriptions')).toEqual([]);
    expect(store.all('bases')).toEqual([]);
    expect(store.all('descriptions').map(({ metadata }) => metadata.namespace)).toEqual([
      'clusternet-site-a',
    ]);
    store.now = new Date('2026-01-01T00:00:10Z');
    store.settle();
    expect(store.all('descriptions')).toEqual([]);
  });

  it('labels related objects as the real controllers do', () => {
    subscription({ matchLabels: { site: 'a' } });
    store.settle();
    const own = store.find('subscriptions', 'shop', 'default')!.metadata;
    const base = store.all('bases')[0]!.metadata;
    expect(own.labels).toEqual({ [own.uid!]: 'Subscription' });
    expect(base.name).toMatch(/^shop-[0-9a-f]{5}$/);
    expect(base.labels).toMatchObject({
      [clusternetNames.config.kind]: 'Subscription',
      [clusternetNames.config.name]: 'shop',
      [clusternetNames.config.uid]: own.uid,
      [clusternetNames.subscription.name]: 'shop',
      [clusternetNames.subscription.uid]: own.uid,
      [clusternetNames.cluster.id]: 'a',
      [clusternetNames.cluster.name]: 'site-a',
      [base.uid!]: 'Base',
    });
    const { metadata } = description('a')!;
    expect(metadata.name).toBe(`${base.name}-generic`);
    expect(metadata.labels).toMatchObject({
      [clusternetNames.config.kind]: 'Base',
      [clusternetNames.config.uid]: base.uid,
    });
    expect(metadata.ownerReferences).toEqual([
      expect.objectContaining({ kind: 'Base', uid: base.uid, controller: true }),
    ]);
    expect(store.all('manifests')[0]?.metadata).toMatchObject({
      finalizers: [clusternetNames.finalizer, clusternetNames.feedProtection],
      labels: { [own.uid!]: 'Subscription', [base.uid!]: 'Base' },
    });
    store.delete('subscriptions', 'shop', 'default');
    store.settle();
    expect(store.all('manifests')[0]?.metadata.labels).not.toHaveProperty(own.uid!);
  });

  it('can get two Bases in one cluster through a race, and a change then reaches only one', () => {
    store.patch('managedclusters', 'site-a', 'clusternet-site-a', {
      metadata: { annotations: { [simulatorAnnotations.twoBases]: 'yes' } },
    });
    subscription({ matchLabels: { site: 'a' } });
    store.settle();
    expect(store.all('bases')).toHaveLength(2);
    expect(store.all('descriptions')).toHaveLength(2);
    store.patch('subscriptions', 'shop', 'default', { spec: { feeds: [{ ...feed, name: 'other' }] } });
    store.settle();
    const names = store.all('bases').map(({ spec }) => (spec as { feeds: Feed[] }).feeds[0]?.name);
    expect(names.sort()).toEqual(['other', 'settings']);
    store.delete('subscriptions', 'shop', 'default');
    store.settle();
    expect(store.all('descriptions')).toEqual([]);
  });

  it('loses its Descriptions when it has no feeds', () => {
    subscription({ matchLabels: { site: 'a' } });
    store.settle();
    store.patch('subscriptions', 'shop', 'default', { spec: { feeds: [] } });
    store.settle();
    expect(store.all('bases')).toHaveLength(1);
    expect(store.all('descriptions')).toEqual([]);
  });

  it('gets a warning and no Description while a feed does not exist', () => {
    store.add('subscriptions', {
      metadata: { name: 'shop', namespace: 'default' },
      spec: { subscribers: [{ clusterAffinity: {} }], feeds: [{ ...feed, name: 'nowhere' }] },
    });
    store.settle();
    expect(store.all('bases')).toHaveLength(2);
    expect(store.all('descriptions')).toEqual([]);
    expect(store.warnings.join()).toContain('nonexistent ConfigMap shop/nowhere');
  });

  it('fails in a cluster that has the fail annotation', () => {
    store.patch('managedclusters', 'site-b', 'clusternet-site-b', {
      metadata: { annotations: { [simulatorAnnotations.fail]: 'no space' } },
    });
    subscription({});
    store.settle();
    expect(description('a')?.status?.phase).toBe('Success');
    expect(description('b')?.status).toMatchObject({ phase: 'Failure', reason: 'no space' });
  });

  it('protects its feeds from removal', () => {
    subscription({});
    store.settle();
    store.delete('manifests', 'configmaps.shop.settings', manifestNamespace);
    store.settle();
    expect(store.all('manifests')).toHaveLength(1);
    store.delete('subscriptions', 'shop', 'default');
    store.settle();
    expect(store.all('manifests')).toEqual([]);
  });
});

describe('a Localization', () => {
  beforeEach(() => {
    subscription({});
    store.settle();
  });

  it('with ApplyNow takes effect immediately in its own cluster, and is reverted when deleted', () => {
    localization('now', { data: { mode: 'active' } });
    store.settle();
    expect(data('a')).toEqual({ mode: 'active', replicas: '1' });
    expect(data('b')).toEqual({ mode: 'standby', replicas: '1' });
    store.delete('localizations', 'now', 'clusternet-site-a');
    store.settle();
    expect(store.all('localizations')).toEqual([]);
    expect(data('a')).toEqual({ mode: 'standby', replicas: '1' });
  });

  it('with ApplyLater waits for the next change to the feed', () => {
    localization('later', { data: { mode: 'active' } }, { overridePolicy: 'ApplyLater' });
    store.settle();
    expect(data('a')).toEqual({ mode: 'standby', replicas: '1' });
    store.patch('manifests', 'configmaps.shop.settings', manifestNamespace, {
      template: { data: { replicas: '2' } },
    });
    store.settle();
    expect(data('a')).toEqual({ mode: 'active', replicas: '2' });
    store.delete('localizations', 'later', 'clusternet-site-a');
    store.settle();
    expect(data('a')).toEqual({ mode: 'active', replicas: '2' });
  });

  it('with a higher priority wins regardless of creation order', () => {
    localization('high', { data: { mode: 'high' } }, { priority: 600 });
    localization('low', { data: { mode: 'low', replicas: '5' } }, { priority: 400 });
    store.settle();
    expect(data('a')).toEqual({ mode: 'high', replicas: '5' });
  });

  it('that cannot be parsed blocks changes to the cluster and causes a warning', () => {
    localization('broken', '{"data": ');
    store.settle();
    expect(data('a')).toEqual({ mode: 'standby', replicas: '1' });
    const cause = 'failed to convert patch {"data":  to JSON: ';
    expect(store.warnings.join()).toMatch(
      /Base FailedApplyingOverrides: .*-generic: failed to convert patch/,
    );
    expect(store.warnings.join()).toContain(`Localization FailedSynced: ${cause}`);
  });

  it('with ApplyLater is applied when an ApplyNow one changes in any cluster, but not when a cluster joins', () => {
    localization('later', { data: { mode: 'active' } }, { overridePolicy: 'ApplyLater' });
    store.settle();
    cluster('c');
    store.settle();
    expect(data('c')).toEqual({ mode: 'standby', replicas: '1' });
    expect(data('a')).toEqual({ mode: 'standby', replicas: '1' });
    store.add('localizations', {
      metadata: { name: 'now', namespace: 'clusternet-site-b' },
      spec: { overridePolicy: 'ApplyNow', feed, overrides: [] },
    });
    store.settle();
    expect(data('a')).toEqual({ mode: 'active', replicas: '1' });
  });

  it('cannot be deleted while another one for the same feed cannot be parsed', () => {
    localization('good', { data: { mode: 'active' } });
    localization('broken', '{"data": ');
    store.settle();
    store.delete('localizations', 'good', 'clusternet-site-a');
    store.settle();
    expect(store.all('localizations')).toHaveLength(2);
    store.delete('localizations', 'broken', 'clusternet-site-a');
    store.settle();
    expect(store.all('localizations')).toEqual([]);
    expect(data('a')).toEqual({ mode: 'standby', replicas: '1' });
  });

  it('of type Helm is also merged into a plain object', () => {
    localization('helm', '', { overrides: [{ name: 'h', type: 'Helm', value: 'data: {mode: helm}' }] });
    store.settle();
    expect(data('a')).toEqual({ mode: 'helm', replicas: '1' });
  });

  it('of equal priority is ordered by the seconds field of its creation time, not by age', () => {
    localization('older', { data: { mode: 'older' } });
    localization('newer', { data: { mode: 'newer' } });
    const create = (name: string, creationTimestamp: string): void =>
      store.patch('localizations', name, 'clusternet-site-a', { metadata: { creationTimestamp } });
    create('older', '2026-01-01T00:00:50Z');
    create('newer', '2026-01-01T00:01:10Z');
    store.settle();
    expect(data('a')).toMatchObject({ mode: 'older' });
  });

  it('whose JSONPatch path does not exist silently changes nothing', () => {
    const value = '[{"op":"remove","path":"/data/nowhere"}]';
    localization('missing', '', { overrides: [{ name: 'm', type: 'JSONPatch', value }] });
    store.settle();
    expect(data('a')).toEqual({ mode: 'standby', replicas: '1' });
    expect(store.warnings).toEqual([]);
  });

  it('patches a document inside a string field, as newer Clusternet versions can', () => {
    store.patch('manifests', 'configmaps.shop.settings', manifestNamespace, {
      template: { data: { config: 'db: {host: a, port: 1}' } },
    });
    const field = { fieldPath: '/data/config', fieldFormat: 'YAML' };
    localization('field', '', {
      overrides: [
        { name: 'merge', type: 'FieldMergePatch', value: 'db: {host: b}', ...field },
        { name: 'patch', type: 'FieldJSONPatch', value: '[{op: remove, path: /db/port}]', ...field },
      ],
    });
    store.settle();
    expect(data('a')).toMatchObject({ config: 'db:\n  host: b\n' });
  });

  it('is applied after a Globalization', () => {
    store.add('globalizations', {
      metadata: { name: 'everywhere' },
      spec: {
        overridePolicy: 'ApplyNow',
        priority: 1000,
        feed,
        overrides: [
          { name: 'g', type: 'JSONPatch', value: '[{"op":"replace","path":"/data/mode","value":"global"}]' },
        ],
      },
    });
    localization('local', { data: { mode: 'local' } });
    store.settle();
    expect(data('a')).toMatchObject({ mode: 'local' });
    expect(data('b')).toMatchObject({ mode: 'global' });
  });
});

describe('a cluster with a real API server', () => {
  const annotate = (annotations: Record<string, string>): void =>
    store.patch('managedclusters', 'site-a', 'clusternet-site-a', { metadata: { annotations } });
  const pendingDeployments = (): string[] =>
    reconcileClusternet(store.world(), store.now).flatMap((write) =>
      write.op === 'deploy' || write.op === 'undeploy'
        ? [`${write.op} ${write.description.metadata.name}`]
        : [],
    );

  beforeEach(() => {
    annotate({ [simulatorAnnotations.child]: 'https://127.0.0.1:1' });
    subscription({ matchLabels: { site: 'a' } });
    store.settle();
  });

  it('gets one deployment per change, and its status is not updated before then', () => {
    const name = description('a')!.metadata.name;
    expect(pendingDeployments()).toEqual([`deploy ${name}`]);
    expect(description('a')?.status).toBeUndefined();
    const { uid = '', generation = 0 } = description('a')?.metadata ?? {};
    store.handled.set(uid, generation);
    expect(pendingDeployments()).toEqual([]);
    store.handled.set(uid, generation - 1);
    expect(pendingDeployments()).toEqual([`deploy ${name}`]);
  });

  it('has the objects of a deleted Description removed after its lag', () => {
    annotate({ [simulatorAnnotations.lag]: '3' });
    const name = description('a')!.metadata.name;
    store.delete('descriptions', name, 'clusternet-site-a');
    expect(pendingDeployments()).toEqual([]);
    store.now = new Date('2026-01-01T00:00:04Z');
    expect(pendingDeployments()).toEqual([`undeploy ${name}`]);
  });

  it('keeps its objects when a Description is deleted while it is unreachable', () => {
    annotate({ [simulatorAnnotations.notReady]: '1' });
    store.settle();
    store.delete('subscriptions', 'shop', 'default');
    store.settle();
    expect(description('a')).toBeUndefined();
    expect(pendingDeployments()).toEqual([]);
  });
});

describe('a HelmChart', () => {
  it('is deployed by its own Description, with values from Helm overrides', () => {
    store.add('helmcharts', {
      metadata: { name: 'web', namespace: 'default' },
      spec: { repo: 'https://charts.invalid', chart: 'web', targetNamespace: 'web' },
    });
    const chart: Feed = {
      apiVersion: 'apps.clusternet.io/v1alpha1',
      kind: 'HelmChart',
      name: 'web',
      namespace: 'default',
    };
    store.add('subscriptions', {
      metadata: { name: 'web', namespace: 'default' },
      spec: { subscribers: [{ clusterAffinity: { matchLabels: { site: 'a' } } }], feeds: [chart] },
    });
    store.add('localizations', {
      metadata: { name: 'values', namespace: 'clusternet-site-a' },
      spec: {
        overridePolicy: 'ApplyNow',
        feed: chart,
        overrides: [{ name: 'v', type: 'Helm', value: 'replicas: 3' }],
      },
    });
    store.settle();
    const helm = description('a')!;
    expect(helm.metadata.name).toMatch(/^web-.{5}-helm$/);
    expect(helm.spec.charts).toEqual([{ name: 'web', namespace: 'default' }]);
    expect(JSON.parse(Buffer.from(helm.spec.raw![0]!, 'base64').toString())).toEqual({ replicas: 3 });
    expect(store.find('helmcharts', 'web', 'default')?.['status']).toEqual({ phase: 'Found' });
  });
});
