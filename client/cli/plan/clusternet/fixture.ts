/** Creates the temporary objects of the Clusternet check, and reads their effect on member clusters. */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { connectToChildCluster } from '../../../../activities/plan/actions/clusternet/child-cluster.js';
import type { ChildConnection } from '../../../../activities/plan/actions/clusternet/child-cluster.js';
import type { KubeClient } from '../../../../kube/client.js';
import { ignoring, isKindNotFound, isAlreadyExists, isNotFound } from '../../../../kube/error.js';
import { describeKey } from '../../../../kube/object.js';
import type { KubeObject, ObjectKey } from '../../../../kube/object.js';
import { CliError } from '../../core/cli-error.js';

export const CLUSTERNET_APPS_API_VERSION = 'apps.clusternet.io/v1alpha1';
const CLUSTERS_API_VERSION = 'clusters.clusternet.io/v1beta1';
const MANIFEST_NAMESPACE = 'clusternet-reserved';
const CLUSTER_ID = 'clusters.clusternet.io/cluster-id';
/**
 * Namespace of the ConfigMap in member clusters. It must already exist, because Clusternet does not create namespaces.
 */
const CHILD_NAMESPACE = 'default';

/** A member cluster used in the check. */
export interface ClusternetCheckMember {
  /** `namespace/name`, the format of Clusternet's bindings. */
  binding: string;
  namespace: string;
  id: string;
  child: ChildConnection;
}

interface ManagedCluster extends KubeObject {
  spec?: { clusterId?: string };
  status?: { conditions?: { type: string; status: string }[] };
}

/**
 * Selects the member clusters for the check.
 *
 * @param names the requested clusters, as name or namespace/name; defaults to the first two that are Ready
 * @throws CliError if no cluster is Ready, or a requested cluster is missing or not Ready
 */
export async function selectCheckMembers(
  kube: KubeClient,
  names: readonly string[] | undefined,
  signal: AbortSignal,
): Promise<ClusternetCheckMember[]> {
  const { items } = await kube
    .list<ManagedCluster>({ apiVersion: CLUSTERS_API_VERSION, kind: 'ManagedCluster' }, { signal })
    .catch((error: unknown) => {
      if (!isKindNotFound(error)) throw error;
      throw new CliError('Clusternet is not installed in this cluster: it does not serve ManagedCluster', {
        hints: ['choose the parent cluster with --context or --kubeconfig'],
      });
    });
  const bindingOf = ({ metadata }: ManagedCluster): string => `${metadata.namespace ?? ''}/${metadata.name}`;
  const isReady = ({ status }: ManagedCluster): boolean =>
    status?.conditions?.some((one) => one.type === 'Ready' && one.status === 'True') === true;
  const known =
    items.length === 0
      ? 'no clusters are registered'
      : `registered clusters: ${items.map(bindingOf).join(', ')}`;
  const chosen =
    names === undefined
      ? items.filter((one) => isReady(one) && one.metadata.labels?.[CLUSTER_ID] !== undefined).slice(0, 2)
      : names.map((name) => {
          const found = items.find((one) => one.metadata.name === name || bindingOf(one) === name);
          if (found === undefined) throw new CliError(`ManagedCluster ${name} not found; ${known}`);
          if (!isReady(found)) throw new CliError(`ManagedCluster ${bindingOf(found)} is not Ready`);
          if (found.metadata.labels?.[CLUSTER_ID] === undefined) {
            throw new CliError(
              `ManagedCluster ${bindingOf(found)} cannot be selected because it has no ${CLUSTER_ID} label`,
            );
          }
          return found;
        });
  if (chosen.length === 0) {
    throw new CliError(`no ManagedCluster is Ready; ${known}`, {
      hints: ['specify clusters with --clusters'],
    });
  }
  return Promise.all(
    chosen.map(async (cluster) => ({
      binding: bindingOf(cluster),
      namespace: cluster.metadata.namespace ?? '',
      id: cluster.metadata.labels?.[CLUSTER_ID] ?? '',
      child: await connectToChildCluster({ kube, management: kube, signal, identity: 'you' }, cluster),
    })),
  );
}

/** The state of the test ConfigMap for one member cluster. */
export interface FeedState {
  /** Phase of the cluster's Description, or undefined if there is none. */
  phase: string | undefined;
  /** The desired value, from the Description. */
  wanted: string | undefined;
  /** The actual value in the member cluster. Falls back to the desired value if the cluster is not readable. */
  value: string | undefined;
}

/** The temporary objects of one check. Their names start with `name`, and {@link ClusternetCheckFixture.remove} deletes them. */
export class ClusternetCheckFixture {
  readonly name = `drover-check-${randomBytes(4).toString('hex')}`;
  readonly namespace: string;
  readonly feed = { apiVersion: 'v1', kind: 'ConfigMap', namespace: CHILD_NAMESPACE, name: this.name };
  readonly #kube: KubeClient;
  readonly #made: ObjectKey[] = [];
  #uid = '';

  /** @param namespace the Subscription's namespace; defaults to a temporary namespace */
  constructor(kube: KubeClient, namespace: string | undefined) {
    this.#kube = kube;
    this.namespace = namespace ?? this.name;
  }

  /** The created objects, oldest first. */
  get made(): readonly ObjectKey[] {
    return this.#made;
  }

  async makeFeed(): Promise<void> {
    const metadata = { name: this.namespace };
    await this.#create({ apiVersion: 'v1', kind: 'Namespace', metadata }).catch(ignoring(isAlreadyExists));
    const { kind, namespace, name } = this.feed;
    const config = { group: '', version: 'v1', kind, namespace, name };
    await this.#create({
      apiVersion: CLUSTERNET_APPS_API_VERSION,
      kind: 'Manifest',
      metadata: {
        name,
        namespace: MANIFEST_NAMESPACE,
        labels: Object.fromEntries(
          Object.entries(config).map(([key, value]) => [`apps.clusternet.io/config.${key}`, value]),
        ),
      },
      template: { apiVersion: 'v1', kind, metadata: { name, namespace }, data: { mode: 'plain' } },
    });
  }

  async subscribe(members: readonly ClusternetCheckMember[]): Promise<void> {
    const created = await this.#create({
      apiVersion: CLUSTERNET_APPS_API_VERSION,
      kind: 'Subscription',
      metadata: { name: this.name, namespace: this.namespace },
      spec: { feeds: [this.feed], subscribers: subscribersOf(members.map(({ id }) => id)) },
    });
    this.#uid = created.metadata.uid ?? '';
  }

  /** Binds the Subscription to other clusters. An unknown cluster ID binds it to none. */
  async bind(ids: readonly string[]): Promise<void> {
    await this.#kube.patch(
      this.#subscription,
      { spec: { subscribers: subscribersOf(ids) } },
      { kind: 'merge' },
    );
  }

  async bindings(): Promise<string[] | undefined> {
    const found = await this.#kube.get<{ status?: { bindingClusters?: string[] } }>(this.#subscription);
    return found === undefined ? undefined : (found.status?.bindingClusters ?? []);
  }

  async localize(
    member: ClusternetCheckMember,
    suffix: string,
    spec: { priority: number; overridePolicy: string; type: string; value: string },
  ): Promise<void> {
    const { type, value, ...rest } = spec;
    await this.#create({
      apiVersion: CLUSTERNET_APPS_API_VERSION,
      kind: 'Localization',
      metadata: { name: `${this.name}-${suffix}`, namespace: member.namespace },
      spec: { ...rest, feed: this.feed, overrides: [{ name: suffix, type, value }] },
    });
  }

  /**
   * Deletes all Localizations. Those with ApplyLater are deleted first and awaited, because deleting another one would
   * apply them.
   */
  async unlocalize(): Promise<void> {
    const keys = this.#made.filter(({ kind }) => kind === 'Localization');
    const policies = await Promise.all(
      keys.map((key) => this.#kube.get<{ spec?: { overridePolicy?: string } }>(key)),
    );
    const isLater = (index: number): boolean => policies[index]?.spec?.overridePolicy === 'ApplyLater';
    for (const [index, key] of keys.entries()) {
      if (!isLater(index)) continue;
      await this.#kube.delete(key);
      for (let tries = 0; tries < 40 && (await this.#kube.get(key)) !== undefined; tries++) {
        await sleep(250);
      }
    }
    for (const [index, key] of keys.entries()) if (!isLater(index)) await this.#kube.delete(key);
  }

  unsubscribe(): Promise<boolean> {
    return this.#kube.delete(this.#subscription);
  }

  async readState(member: ClusternetCheckMember): Promise<FeedState> {
    const { items } = await this.#kube.list<
      KubeObject & { spec?: { raw?: string[] }; status?: { phase?: string } }
    >(
      { apiVersion: CLUSTERNET_APPS_API_VERSION, kind: 'Description' },
      { namespace: member.namespace, labelSelector: `apps.clusternet.io/subs.uid=${this.#uid}` },
    );
    const [description] = items;
    const [raw] = description?.spec?.raw ?? [];
    const wanted =
      raw === undefined
        ? undefined
        : (JSON.parse(Buffer.from(raw, 'base64').toString('utf8')) as { data?: Record<string, string> }).data
            ?.mode;
    const value = member.child.ok
      ? (await member.child.kube.get<{ data?: Record<string, string> }>(this.feed))?.data?.mode
      : wanted;
    return { phase: description?.status?.phase, wanted, value };
  }

  /**
   * Deletes all created objects and waits until they are gone.
   *
   * @returns the objects that still exist after the timeout
   */
  async remove(timeoutMs: number): Promise<string[]> {
    // Feeds are protected while a Subscription refers to them, so they are deleted last.
    const rank: Record<string, number> = { Localization: 0, Subscription: 1, Manifest: 2 };
    const keys = [...this.#made].sort((a, b) => (rank[a.kind] ?? 3) - (rank[b.kind] ?? 3));
    const end = Date.now() + timeoutMs;
    const remaining: string[] = [];
    for (const key of keys) {
      await this.#kube.delete(key).catch(ignoring(isNotFound));
      // Namespace deletion is too slow to wait for.
      while (key.kind !== 'Namespace' && (await this.#kube.get(key)) !== undefined) {
        if (Date.now() > end) {
          remaining.push(describeKey(key));
          break;
        }
        await sleep(200);
      }
    }
    return remaining;
  }

  get #subscription(): ObjectKey {
    return {
      apiVersion: CLUSTERNET_APPS_API_VERSION,
      kind: 'Subscription',
      namespace: this.namespace,
      name: this.name,
    };
  }

  async #create(object: KubeObject & { apiVersion: string; kind: string }): Promise<KubeObject> {
    const created = await this.#kube.create(object);
    const { apiVersion, kind } = object;
    const { name, namespace } = object.metadata;
    this.#made.push({ apiVersion, kind, name, ...(namespace !== undefined && { namespace }) });
    return created;
  }
}

const subscribersOf = (ids: readonly string[]): unknown[] => [
  { clusterAffinity: { matchExpressions: [{ key: CLUSTER_ID, operator: 'In', values: ids }] } },
];
