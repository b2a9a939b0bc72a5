/** Builds the contexts that are passed to the functions of a definition. */
import type { Logger } from 'pino';
import { isTerminating } from '../../api/task-flow/context.js';
import type { Attempt, ReadContext, Peer, Ref, Step } from '../../api/task-flow/context.js';
import type { FlowObject, Kind, Resource, ResourceType } from '../../api/task-flow/kind.js';
import { failed, TaskError } from '../../api/task-flow/outcomes.js';
import type { KubeClient } from '../../kube/client.js';
import { isConflict } from '../../kube/error.js';
import type { KubeObject, ObjectKey } from '../../kube/object.js';
import { listPages } from '../../kube/pages.js';
import type { FlowPosition } from '../../workflows/task-flow/contract.js';
import { createRequestCheck } from '../../api/task-flow/edit-record.js';
import type { Definition } from '../../api/task-flow/definition.js';

/** Dependencies shared by all contexts in a process. */
export interface ContextDependencies {
  kube: KubeClient;
  log: Logger;
  ownerLabel: string;
  use: <T>(peer: Peer<T>) => T;
}

/** Read access to one namespace. */
export type NamespaceReader = Pick<ReadContext, 'get' | 'list' | 'shared'>;

/** Lists all objects of a kind, following pagination. */
export async function listAllPages<T extends Resource>(
  kube: KubeClient,
  type: ResourceType<T>,
  options: Parameters<typeof listPages>[2],
): Promise<T[]> {
  const items: T[] = [];
  for await (const page of listPages<T>(kube, type, options)) items.push(...page.items);
  return items;
}

/** Creates a reader that queries the API server directly. */
export const createLiveReader = (
  kube: KubeClient,
  namespace: string,
  signal: AbortSignal,
): NamespaceReader => ({
  // No object can have such a name, and the request would address a list or a subresource instead.
  get: ({ apiVersion, kind }, name) =>
    /^\.{0,2}$|\//.test(name)
      ? Promise.resolve(undefined)
      : kube.get({ apiVersion, kind, namespace, name }, { signal }),
  list: (type, labels = {}) =>
    listAllPages(kube, type, {
      namespace,
      signal,
      labelSelector: Object.entries(labels)
        .map((pair) => pair.join('='))
        .join(','),
    }),
  shared: (_key, load) => load(),
});

/** Creates the read-only context. */
export function createReadContext(
  { log, ownerLabel, use }: ContextDependencies,
  reader: NamespaceReader,
  {
    definition,
    ...own
  }: Pick<ReadContext, 'object' | 'spec' | 'status' | 'inherited' | 'signal'> & { definition: Definition },
): ReadContext {
  const { name, namespace = '', uid = '' } = own.object.metadata;
  const line = (level: keyof ReadContext['log']) => (message: string) =>
    log[level]({ object: `${namespace}/${name}` }, message);
  return {
    ...own,
    isRequested: createRequestCheck(definition, { ...own.object, spec: own.spec }),
    ...reader,
    name,
    use,
    log: { debug: line('debug'), info: line('info'), warn: line('warn') },
    children: async (type) =>
      (await reader.list(type, { [ownerLabel]: uid })).filter((child) =>
        isChild(child, own.object, ownerLabel),
      ),
  };
}

/** Labels can be copied, so owner references take precedence when the object has any. */
function isChild(
  { metadata: { ownerReferences = [], labels } }: Resource,
  { metadata: { uid } }: FlowObject,
  ownerLabel: string,
): boolean {
  return ownerReferences.length === 0
    ? labels?.[ownerLabel] === uid
    : ownerReferences.some((owner) => owner.uid === uid);
}

/** Creates the context for functions that have side effects. */
export function createAttemptContext(
  { kube, ownerLabel }: Pick<ContextDependencies, 'kube' | 'ownerLabel'>,
  step: Step,
  { kind, place, beforeEffect }: { kind: Kind; place: FlowPosition; beforeEffect: () => Promise<void> },
): Attempt {
  const { object, signal } = step;
  const { name, namespace, uid = '' } = object.metadata;
  const keyOf = (type: ResourceType, ref: Ref): ObjectKey => {
    if (!ref.name || !ref.uid)
      throw failed(
        'InvalidReference',
        `a reference to a ${type.kind} needs a name and a uid; create it with refOf`,
      );
    return { apiVersion: type.apiVersion, kind: type.kind, namespace, name: ref.name };
  };
  return {
    ...step,
    key: place.key,
    round: place.round,
    beforeEffect,
    async ensure(type, manifest, { outlives = false } = {}) {
      const found = await step.get(type, manifest.metadata.name);
      const displayName = `${type.kind} "${manifest.metadata.name}"`;
      if (found !== undefined) {
        if (isTerminating(found))
          throw new TaskError('pending', 'Waiting', `${displayName} is still being deleted`);
        if (isChild(found, object, ownerLabel)) return found;
        throw failed(
          'NotOurs',
          `${displayName} exists and does not belong to this ${kind.kind}; remove it or use another name`,
        );
      }
      const metadata = {
        ...manifest.metadata,
        namespace,
        labels: { ...manifest.metadata.labels, [ownerLabel]: uid },
        annotations: { ...manifest.metadata.annotations, [`${kind.group}/key`]: place.key },
        ownerReferences: outlives
          ? []
          : [{ apiVersion: kind.apiVersion, kind: kind.kind, name, uid, controller: true }],
      };
      const created: KubeObject = { ...manifest, apiVersion: type.apiVersion, kind: type.kind, metadata };
      await beforeEffect();
      return kube.create(created, { signal });
    },
    async patch(type, ref, patch: { metadata?: object }) {
      await beforeEffect();
      await kube.patch(
        keyOf(type, ref),
        { ...patch, metadata: { ...patch.metadata, uid: ref.uid } },
        { kind: 'merge', signal },
      );
    },
    async remove(type, ref) {
      await beforeEffect();
      try {
        await kube.delete(keyOf(type, ref), { uid: ref.uid, propagationPolicy: 'Background', signal });
      } catch (error) {
        // A conflict can mean that another object now has this name. Read it to find out.
        if (!isConflict(error) || (await step.get(type, ref.name))?.metadata.uid === ref.uid) throw error;
      }
    },
  };
}
