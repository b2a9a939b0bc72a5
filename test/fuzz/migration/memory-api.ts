import type { HubClient } from '../../../components/migration/hub-agent/hub.js';
import { keyOf } from '../../../kube/client.js';
import { KubeError } from '../../../kube/error.js';
import type { KubeObject, ObjectKey } from '../../../kube/object.js';

export type MemoryApi = ReturnType<typeof createMemoryApi>;
/** Wraps every request of a client. */
export type RequestInterceptor = <T>(
  request: { verb: string; kind: string; name?: string },
  perform: () => T,
) => Promise<T>;

const idOf = ({ kind, namespace = '', name }: Omit<ObjectKey, 'apiVersion'>): string =>
  `${kind}/${namespace}/${name}`;

export const kubeError = (code: number, reason: string): KubeError =>
  new KubeError(`API server error: ${reason}`, { code, reason });

/**
 * An in-memory API server with resource versions, generations, the status subresource, preconditions, finalizers and
 * cascading namespace deletion.
 */
export function createMemoryApi(now: () => number) {
  const objects = new Map<string, KubeObject>();
  const listeners = new Set<(object: KubeObject) => void>();
  let version = 0;

  function store(given: KubeObject): KubeObject {
    const object = JSON.parse(JSON.stringify(given)) as KubeObject;
    const { metadata } = object;
    metadata.resourceVersion = String((version += 1));
    if (metadata.deletionTimestamp === undefined || metadata.finalizers?.length)
      objects.set(idOf(keyOf(object)), object);
    else objects.delete(idOf(keyOf(object)));
    for (const listener of listeners) listener(object);
    return object;
  }

  function create(object: KubeObject): KubeObject {
    if (objects.has(idOf(keyOf(object)))) throw kubeError(409, 'AlreadyExists');
    return store({
      ...object,
      metadata: {
        uid: `uid-${version}`,
        generation: 1,
        creationTimestamp: new Date(now()).toISOString(),
        ...object.metadata,
      },
    });
  }

  function replace(object: KubeObject, isStatus: boolean): KubeObject {
    const old = objects.get(idOf(keyOf(object)));
    if (old === undefined) throw kubeError(404, 'NotFound');
    if (old.metadata.resourceVersion !== object.metadata.resourceVersion) throw kubeError(409, 'Conflict');
    if (isStatus) return store({ ...old, status: object.status });
    const generation =
      (old.metadata.generation ?? 1) + Number(JSON.stringify(old.spec) !== JSON.stringify(object.spec));
    return store({ ...object, status: old.status, metadata: { ...object.metadata, generation } });
  }

  function remove(key: ObjectKey, only: { uid?: string; resourceVersion?: string } = {}): boolean {
    const old = objects.get(idOf(key));
    if (old === undefined) return false;
    if (
      (['uid', 'resourceVersion'] as const).some(
        (field) => only[field] !== undefined && only[field] !== old.metadata[field],
      )
    )
      throw kubeError(409, 'Conflict');
    if (key.kind === 'Namespace')
      for (const inner of objects.values()) if (inner.metadata.namespace === key.name) remove(keyOf(inner));
    store({ ...old, metadata: { ...old.metadata, deletionTimestamp: new Date(now()).toISOString() } });
    return true;
  }

  const list = (kind: string, namespace?: string): KubeObject[] =>
    [...objects.values()].filter(
      (one) => one.kind === kind && (namespace === undefined || one.metadata.namespace === namespace),
    );

  return {
    create,
    remove,
    peek: (kind: string, name: string, namespace?: string) => objects.get(idOf({ kind, name, namespace })),
    /** Merges fields into an object, like a manual edit. */
    edit(
      kind: string,
      name: string,
      { metadata, ...fields }: { metadata?: Partial<KubeObject['metadata']>; [field: string]: unknown },
    ): void {
      const old = objects.get(idOf({ kind, name, namespace: metadata?.namespace }));
      if (old === undefined) throw new Error(`${kind} ${name} not found`);
      store({
        ...old,
        ...fields,
        metadata: {
          ...old.metadata,
          ...metadata,
          annotations: { ...old.metadata.annotations, ...metadata?.annotations },
        },
      });
    },
    onChange(listener: (object: KubeObject) => void): () => void {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    client: (intercept: RequestInterceptor = (_, perform) => Promise.resolve().then(perform)): HubClient => ({
      now,
      get: (key) => intercept({ verb: 'get', ...key }, () => objects.get(idOf(key)) as never),
      list: ({ kind }, options) =>
        intercept({ verb: 'list', kind }, () => ({
          metadata: { resourceVersion: String(version) },
          items: list(kind, options?.namespace) as never[],
        })),
      create: (object) => intercept({ verb: 'create', ...keyOf(object) }, () => create(object) as never),
      replace: (object, options) =>
        intercept(
          { verb: 'replace', ...keyOf(object) },
          () => replace(object, options?.subresource === 'status') as never,
        ),
      delete: (key, options) => intercept({ verb: 'delete', ...key }, () => remove(key, options)),
      raw: () => Promise.resolve({ groups: [] } as never),
    }),
  };
}
