/** An in-memory site with namespaces and subresources, whose workloads are ready at once. It has no pods. */
import { mergePatch } from '../../../api/core/documents/json-patch.js';
import type { KubeClient } from '../../../kube/client.js';
import { keyOf } from '../../../kube/client.js';
import { KubeError } from '../../../kube/error.js';
import type { KubeObject } from '../../../kube/object.js';
import { createMemoryApi } from '../undo/memory-api.js';

const KINDS = ['Deployment', 'StatefulSet', 'CronJob', 'ScaledObject', 'HorizontalPodAutoscaler'];

type Workload = KubeObject & { spec: { replicas: number } };
const isWorkload = (object: KubeObject): object is Workload => object.apiVersion === 'apps/v1';

export interface MemoryCluster {
  /** Also answers while the site is lost. */
  admin: KubeClient;
  /** Drover's client. */
  kube: KubeClient;
  hasCapacity: boolean;
}

/** @param intercept called before each of Drover's requests; returns whether the site answers it */
export function createMemoryCluster(name: string, intercept: (isWrite: boolean) => boolean): MemoryCluster {
  const { kube: store } = createMemoryApi((object) =>
    isWorkload(object) ? { ...object, spec: { replicas: 1, ...(object.spec as object) } } : object,
  );
  const created = new Map<string | undefined, string>();

  /** Flux has handled a request by the next read. */
  function present(object: KubeObject, subresource?: string, isRead = false): KubeObject {
    const { uid } = object.metadata;
    if (!created.has(uid)) created.set(uid, new Date().toISOString().replace(/\.\d+/, ''));
    const metadata = { ...object.metadata, generation: 1, creationTimestamp: created.get(uid) };
    const lastHandledReconcileAt = metadata.annotations?.['reconcile.fluxcd.io/requestedAt'];
    if (object.kind === 'Kustomization' && isRead)
      return { ...object, metadata, status: { lastHandledReconcileAt } };
    if (!isWorkload(object)) return { ...object, metadata };
    const { replicas } = object.spec;
    if (subresource === 'scale')
      return { apiVersion: 'autoscaling/v1', kind: 'Scale', metadata, spec: { replicas } };
    const readyReplicas = cluster.hasCapacity ? replicas : 0;
    const counts = { replicas, updatedReplicas: replicas, currentReplicas: replicas, readyReplicas };
    return {
      ...object,
      metadata,
      status: { observedGeneration: 1, ...counts, availableReplicas: readyReplicas },
    };
  }

  const verbs: Partial<KubeClient> = {
    resolve: async (apiVersion, kind) => ({
      ...(await store.resolve(apiVersion, kind)),
      subresources: apiVersion === 'apps/v1' ? ['scale', 'status'] : ['status'],
    }),
    raw: () => Promise.resolve({} as never),
    create: (object, options) => store.create(object, options),
    replace: (object, options) => store.replace(object, options),
    async get(key, options) {
      const object = await store.get(key);
      return (object && present(object, options?.subresource, true)) as never;
    },
    async list(type, options) {
      const page = KINDS.includes(type.kind) ? await store.list(type) : { metadata: {}, items: [] };
      const items = page.items.filter(({ metadata }) => metadata.namespace === options?.namespace);
      return { ...page, items: items.map((one) => present(one)) } as never;
    },
    async patch(key, patch, options) {
      const { apiVersion, kind } = key;
      const body = Array.isArray(patch) ? patch : { ...(patch as object), apiVersion, kind };
      const found = options.dryRun === true && options.kind === 'merge' ? await store.get(key) : undefined;
      const stored = found ? (mergePatch(found, body) as KubeObject) : await store.patch(key, body, options);
      return present(stored, options.subresource) as never;
    },
    async delete(key, options) {
      for (const kind of key.kind === 'Namespace' ? KINDS : [])
        for (const object of (await cluster.admin.list({ apiVersion: '', kind }, { namespace: key.name }))
          .items)
          await store.delete(keyOf(object));
      return store.delete(key, options);
    },
  };
  const guarded = Object.entries(verbs as Record<string, (...args: unknown[]) => unknown>).map(
    ([verb, call]) => [
      verb,
      (...args: unknown[]) =>
        intercept(verb === 'patch' && (args[2] as { dryRun?: boolean }).dryRun !== true)
          ? call(...args)
          : Promise.reject(new KubeError(`${name} refuses connections`, { code: 0, reason: 'Unreachable' })),
    ],
  );
  const common = { server: name, now: () => Date.now() };
  const cluster: MemoryCluster = {
    admin: { ...common, ...verbs } as KubeClient,
    kube: { ...common, ...Object.fromEntries(guarded) } as KubeClient,
    hasCapacity: true,
  };
  return cluster;
}
