/** A test environment of two member clusters with real API servers. The local environment is their parent cluster. */
import { randomUUID } from 'node:crypto';
import { pollUntilEqual } from '../support/poll-expect.js';
import type { KubeClient } from '../../kube/client.js';
import type { KubeObject, ObjectKey } from '../../kube/object.js';
import { simulatorAnnotations } from '../../local/clusternet/labels.js';
import { connect } from '../support/attempts.js';
import { servers } from '../support/servers.js';
import { startChildCluster } from './child.js';
import type { TestChildCluster } from './child.js';
import { startSocketProxy } from './socket-proxy.js';
import type { SocketProxy } from './socket-proxy.js';

export const APPS = 'apps.clusternet.io/v1alpha1';
export const CLUSTERS = 'clusters.clusternet.io/v1beta1';
const SECRET = 'child-cluster-deployer';

export type Site = 'a' | 'b';
export type ClusternetFault = keyof Omit<typeof simulatorAnnotations, 'renderedFrom' | 'child'>;

export interface ClusternetTestEnv {
  /** An admin client for the parent cluster. */
  parent: KubeClient;
  /** A unique id that marks the objects of this environment. */
  id: string;
  proxy: SocketProxy;
  child(site: Site): TestChildCluster;
  /** Namespace of a site's ManagedCluster in the parent. */
  namespaceOf(site: Site): string;
  /** The site's name as it appears in Clusternet bindings. */
  binding(site: Site): string;
  /** Builds subscribers that select the given sites. */
  to(...sites: string[]): { clusterAffinity: Record<string, unknown> }[];
  /** Builds a feed in the application namespace, which exists in both member clusters. */
  feed(name: string, kind?: 'ConfigMap' | 'Deployment'): Feed;
  /** Creates or updates the Manifest that a feed refers to. */
  manifest(feed: Feed, content: Record<string, unknown>): Promise<void>;
  /** Reads a feed's object from a member cluster. */
  getObject(site: Site, feed: Feed): Promise<(KubeObject & { data?: Record<string, string> }) | undefined>;
  /**
   * Enables a simulator fault, or disables it with null. For `notReady`, waits until the cluster's status reflects it.
   */
  setFault(site: Site, fault: ClusternetFault, value: string | null): Promise<void>;
  /** Deletes or recreates the Secret that the deployer needs to reach a member cluster. */
  setCredentials(site: Site, present: boolean): Promise<void>;
  close(): Promise<void>;
}

export interface Feed {
  apiVersion: string;
  kind: string;
  name: string;
  namespace: string;
}

/** Starts the test environment. The local environment must be running. */
export async function openClusternetTestEnv(): Promise<ClusternetTestEnv> {
  const parent = connect(servers.kubeconfig);
  const id = randomUUID().slice(0, 8);
  const application = `app-${id}`;
  const sites = ['a', 'b'] as const;
  const [a, b] = await Promise.all(sites.map((site) => startChildCluster(`site-${site}`, servers.dataDir)));
  if (a === undefined || b === undefined) throw new Error('no children');
  const children = { a, b };
  const ids = { a: randomUUID(), b: randomUUID() };
  const namespaceOf = (site: Site): string => `clusternet-${id}-${site}`;
  const clusterKey = (site: Site): ObjectKey => ({
    apiVersion: CLUSTERS,
    kind: 'ManagedCluster',
    namespace: namespaceOf(site),
    name: `site-${site}`,
  });
  const manifests = new Set<string>();
  const proxy = await startSocketProxy(
    parent,
    new Map(sites.map((site) => [ids[site], children[site].server])),
  );

  const ready = async (site: Site): Promise<unknown> => {
    const cluster = await parent.get<{ status?: { conditions?: { type: string; status: string }[] } }>(
      clusterKey(site),
    );
    return cluster?.status?.conditions?.find(({ type }) => type === 'Ready')?.status;
  };
  const credentials = async (site: Site, present: boolean): Promise<void> => {
    const key = { apiVersion: 'v1', kind: 'Secret', namespace: namespaceOf(site), name: SECRET };
    if (!present) {
      await parent.delete(key);
      return;
    }
    const { token, ca, server } = children[site];
    const data = { token, 'ca.crt': ca, 'apiserver-advertise-url': server };
    await parent.create({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: SECRET, namespace: namespaceOf(site) },
      data: Object.fromEntries(
        Object.entries(data).map(([key, value]) => [key, Buffer.from(value).toString('base64')]),
      ),
    });
  };

  for (const site of sites) {
    const namespace = namespaceOf(site);
    await children[site].kube.create({
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name: application },
    });
    await parent.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
    await credentials(site, true);
    await parent.create({
      apiVersion: CLUSTERS,
      kind: 'ManagedCluster',
      metadata: {
        name: `site-${site}`,
        namespace,
        labels: { rig: id, site, 'clusters.clusternet.io/cluster-id': ids[site] },
        annotations: { [simulatorAnnotations.child]: children[site].server },
      },
      spec: { clusterId: ids[site], syncMode: 'Dual' },
    });
  }
  for (const site of sites) await pollUntilEqual(() => ready(site), 'True');

  return {
    parent,
    id,
    proxy,
    child: (site) => children[site],
    namespaceOf,
    binding: (site) => `${namespaceOf(site)}/site-${site}`,
    to: (...names) => [
      {
        clusterAffinity: {
          matchLabels: { rig: id },
          matchExpressions: [{ key: 'site', operator: 'In', values: names }],
        },
      },
    ],
    feed: (name, kind = 'ConfigMap') => ({
      apiVersion: kind === 'ConfigMap' ? 'v1' : 'apps/v1',
      kind,
      name,
      namespace: application,
    }),
    async manifest(feed, content) {
      const name = `${feed.kind.toLowerCase()}s.${feed.namespace}.${feed.name}`;
      const [group, version] = feed.apiVersion.includes('/') ? feed.apiVersion.split('/') : ['', 'v1'];
      manifests.add(name);
      await parent.patch(
        { apiVersion: APPS, kind: 'Manifest', namespace: 'clusternet-reserved', name },
        {
          apiVersion: APPS,
          kind: 'Manifest',
          metadata: {
            name,
            labels: {
              'apps.clusternet.io/config.group': group,
              'apps.clusternet.io/config.version': version,
              'apps.clusternet.io/config.kind': feed.kind,
              'apps.clusternet.io/config.name': feed.name,
              'apps.clusternet.io/config.namespace': feed.namespace,
            },
          },
          template: {
            apiVersion: feed.apiVersion,
            kind: feed.kind,
            metadata: { name: feed.name, namespace: feed.namespace },
            ...content,
          },
        },
        { kind: 'apply', force: true, fieldManager: 'rig' },
      );
    },
    getObject: (site, feed) => children[site].kube.get(feed),
    async setFault(site, fault, value) {
      const annotations = { [simulatorAnnotations[fault]]: value };
      await parent.patch(clusterKey(site), { metadata: { annotations } }, { kind: 'merge' });
      if (fault === 'notReady') await pollUntilEqual(() => ready(site), value === null ? 'True' : 'Unknown');
    },
    setCredentials: credentials,
    async close() {
      const left = async (): Promise<number> => {
        const all = await Promise.all(
          sites.flatMap((site) =>
            ['Base', 'Description'].map((kind) =>
              parent.list({ apiVersion: APPS, kind }, { namespace: namespaceOf(site) }),
            ),
          ),
        );
        return all.reduce((sum, list) => sum + list.items.length, 0);
      };
      await pollUntilEqual(left, 0);
      for (const name of manifests) {
        await parent.delete({ apiVersion: APPS, kind: 'Manifest', namespace: 'clusternet-reserved', name });
      }
      await proxy.stop();
      for (const site of sites) {
        await parent.delete(clusterKey(site));
        await parent.delete({ apiVersion: 'v1', kind: 'Namespace', name: namespaceOf(site) });
      }
      await Promise.all(sites.map((site) => children[site].stop()));
    },
  };
}
