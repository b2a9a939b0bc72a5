/**
 * Clusternet member clusters and the feeds that can be deployed to them, for tests of Clusternet actions. Names include
 * a random ID, so that test runs do not collide.
 */
import { randomUUID } from 'node:crypto';
import { pollUntilEqual } from './poll-expect.js';
import type { KubeClient } from '../../kube/client.js';
import type { KubeObject } from '../../kube/object.js';

export const APPS = 'apps.clusternet.io/v1alpha1';
const CLUSTERS = 'clusters.clusternet.io/v1beta1';
const CLUSTER_ID = 'clusters.clusternet.io/cluster-id';
/** Annotations that control the simulator. */
export const FAIL = 'sim.drover.dev/fail';
const NOT_READY = 'sim.drover.dev/not-ready';

/** A feed of a Subscription. */
export interface SiteFeed {
  apiVersion: string;
  kind: string;
  name: string;
  namespace: string;
}

/** Member clusters dedicated to one test. */
export interface Sites {
  id: string;
  namespaceOf(site: string): string;
  /** `namespace/name`, as Clusternet writes bindings. */
  bindingOf(site: string): string;
  clusterIdOf(site: string): string;
  /** Returns a cluster selector for the given sites. */
  affinity(...sites: string[]): Record<string, unknown>;
  /** A ConfigMap that can be deployed. */
  feed(name: string): SiteFeed;
  add(site: string): Promise<void>;
  /** Removes a cluster, as if it were unregistered. */
  remove(site: string): Promise<void>;
  /** Makes deployments to a site fail with this reason, or succeed again if it is null. */
  fail(site: string, reason: string | null): Promise<void>;
  /** Sets whether Clusternet receives a site's heartbeats. */
  setReachable(site: string, reachable: boolean): Promise<void>;
  /** Returns the data of the ConfigMaps that are deployed to a site, by name. */
  deployed(site: string): Promise<Record<string, unknown>>;
  close(): Promise<void>;
}

/** Name of the Manifest of a ConfigMap that can be deployed. */
export const manifestName = (id: string, name: string): string => `configmaps-${id}-${name}`;

/** What Clusternet deploys for a feed of a ConfigMap in namespace `app-<id>`. */
export const configMapManifest = (id: string, name: string): KubeObject => ({
  apiVersion: APPS,
  kind: 'Manifest',
  metadata: {
    name: manifestName(id, name),
    namespace: 'clusternet-reserved',
    labels: {
      'apps.clusternet.io/config.group': '',
      'apps.clusternet.io/config.version': 'v1',
      'apps.clusternet.io/config.kind': 'ConfigMap',
      'apps.clusternet.io/config.name': name,
      'apps.clusternet.io/config.namespace': `app-${id}`,
    },
  },
  template: {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name, namespace: `app-${id}` },
    data: { mode: 'standby' },
  },
});

/** Creates the member clusters and the feeds. */
export async function openSites(
  kube: KubeClient,
  options: { sites: string[]; feeds: string[] },
): Promise<Sites> {
  const id = randomUUID().slice(0, 8);
  const ids = new Map<string, string>();
  const namespaceOf = (site: string): string => `site-${site}-${id}`;
  const feed = (name: string): SiteFeed => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    name,
    namespace: `app-${id}`,
  });
  const clusterKey = (site: string) => ({
    apiVersion: CLUSTERS,
    kind: 'ManagedCluster',
    namespace: namespaceOf(site),
    name: `site-${site}`,
  });
  const readiness = async (site: string): Promise<string | undefined> => {
    const cluster = await kube.get<{ status?: { conditions?: { type: string; status: string }[] } }>(
      clusterKey(site),
    );
    return cluster?.status?.conditions?.find(({ type }) => type === 'Ready')?.status;
  };
  const annotate = async (site: string, annotation: string, value: string | null): Promise<void> => {
    await kube.patch(
      clusterKey(site),
      { metadata: { annotations: { [annotation]: value } } },
      { kind: 'merge' },
    );
  };
  const sites: Sites = {
    id,
    namespaceOf,
    bindingOf: (site) => `${namespaceOf(site)}/site-${site}`,
    clusterIdOf: (site) => ids.get(site) ?? '',
    affinity: (...names) => ({
      matchLabels: { test: id },
      matchExpressions: [{ key: 'site', operator: 'In', values: names }],
    }),
    feed,
    async add(site) {
      const clusterId = randomUUID();
      ids.set(site, clusterId);
      await kube.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespaceOf(site) } });
      await kube.create({
        apiVersion: CLUSTERS,
        kind: 'ManagedCluster',
        metadata: {
          name: `site-${site}`,
          namespace: namespaceOf(site),
          labels: { test: id, site, [CLUSTER_ID]: clusterId },
        },
        spec: { clusterId, syncMode: 'Dual' },
      });
      await pollUntilEqual(() => readiness(site), 'True');
    },
    async remove(site) {
      await kube.delete(clusterKey(site));
    },
    fail: (site, reason) => annotate(site, FAIL, reason),
    async setReachable(site, reachable) {
      await annotate(site, NOT_READY, reachable ? null : 'yes');
      await pollUntilEqual(() => readiness(site), reachable ? 'True' : 'Unknown');
    },
    async deployed(site) {
      const list = await kube.list<KubeObject & { spec: { raw?: string[] } }>(
        { apiVersion: APPS, kind: 'Description' },
        { namespace: namespaceOf(site) },
      );
      const objects = list.items.flatMap(({ spec }) =>
        (spec.raw ?? []).map(
          (raw) =>
            JSON.parse(Buffer.from(raw, 'base64').toString()) as {
              metadata: { name: string };
              data: unknown;
            },
        ),
      );
      return Object.fromEntries(objects.map((object) => [object.metadata.name, object.data]));
    },
    async close() {
      for (const name of options.feeds) {
        await kube.delete({
          apiVersion: APPS,
          kind: 'Manifest',
          namespace: 'clusternet-reserved',
          name: manifestName(id, name),
        });
      }
      for (const site of ids.keys()) {
        await kube.delete({ apiVersion: 'v1', kind: 'Namespace', name: namespaceOf(site) });
      }
    },
  };
  for (const site of options.sites) await sites.add(site);
  for (const name of options.feeds) {
    await kube.create(configMapManifest(id, name));
  }
  return sites;
}
