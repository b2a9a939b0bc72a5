/** Applies and removes objects in a child cluster the way Clusternet's deployer does. */
import { errorMessage } from '../../api/core/errors.js';
import { keyOf, type KubeClient } from '../../kube/client.js';
import { isKindNotFound, isAlreadyExists } from '../../kube/error.js';
import type { TypedObject } from '../../kube/object.js';
import { simulatorFieldManager } from './field-manager.js';
import { clusternetNames } from './labels.js';

/** Identifies an object within a Description. */
export const childObjectId = ({ kind, metadata }: TypedObject): string =>
  `${kind}/${metadata.namespace ?? ''}/${metadata.name}`;

/**
 * Creates an object, or patches it with the fields that were added, changed or removed since the last apply.
 *
 * @param owner the Description that contains the object, as `namespace.name`
 * @returns the error message, if it failed
 */
export async function applyChildObject(
  child: KubeClient,
  object: TypedObject,
  owner: string,
): Promise<string | undefined> {
  try {
    const placed = await withDefaultNamespace(child, object);
    if (placed === undefined) {
      return `no matches for kind "${object.kind}" in version "${object.apiVersion}"`;
    }
    await createOrPatch(child, placed, owner);
    return undefined;
  } catch (error) {
    return errorMessage(error);
  }
}

/** Deletes an object. It is not an error if the object does not exist or its kind is not served. */
export async function removeChildObject(child: KubeClient, object: TypedObject): Promise<void> {
  const placed = await withDefaultNamespace(child, object);
  if (placed !== undefined) await child.delete(keyOf(placed), { propagationPolicy: 'Background' });
}

/** Defaults the namespace of a namespaced object. Returns undefined if the cluster does not serve its kind. */
async function withDefaultNamespace(
  child: KubeClient,
  object: TypedObject,
): Promise<TypedObject | undefined> {
  try {
    // The CRD may have just been installed.
    const { namespaced } = await child.resolve(object.apiVersion, object.kind, { refresh: true });
    if (!namespaced) return object;
    const { namespace = 'default' } = object.metadata;
    return { ...object, metadata: { ...object.metadata, namespace } };
  } catch (error) {
    if (isKindNotFound(error)) return undefined;
    throw error;
  }
}

async function createOrPatch(child: KubeClient, object: TypedObject, owner: string): Promise<void> {
  const owned: TypedObject = {
    ...object,
    metadata: {
      ...object.metadata,
      annotations: { ...object.metadata.annotations, [clusternetNames.ownedBy]: owner },
    },
  };
  const annotations = { ...owned.metadata.annotations, [clusternetNames.lastApplied]: JSON.stringify(owned) };
  const body: TypedObject = { ...owned, metadata: { ...owned.metadata, annotations } };
  try {
    await child.create(body, { fieldManager: simulatorFieldManager });
    return;
  } catch (error) {
    if (!isAlreadyExists(error)) throw error;
  }
  const current = await child.get<TypedObject>(keyOf(object));
  const last = current?.metadata.annotations?.[clusternetNames.lastApplied];
  const removed = last === undefined ? {} : removedSince(JSON.parse(last) as Tree, owned);
  const kind = isBuiltIn(object.apiVersion) ? 'strategic' : 'merge';
  await child.patch(keyOf(object), merged(removed, body), { kind, fieldManager: simulatorFieldManager });
}

interface Tree {
  [key: string]: unknown;
}

const isTree = (value: unknown): value is Tree =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** Builds a patch that sets every removed field to null. */
function removedSince(before: Tree, now: Tree): Tree {
  const removed: Tree = {};
  for (const [key, value] of Object.entries(before)) {
    const present = now[key];
    if (present === undefined) removed[key] = null;
    else if (isTree(value) && isTree(present)) {
      const inner = removedSince(value, present);
      if (Object.keys(inner).length > 0) removed[key] = inner;
    }
  }
  return removed;
}

function merged(a: Tree, b: Tree): Tree {
  const result: Tree = { ...a };
  for (const [key, value] of Object.entries(b)) {
    const under = result[key];
    result[key] = isTree(under) && isTree(value) ? merged(under, value) : value;
  }
  return result;
}

/** Only built-in kinds support strategic merge patches. */
function isBuiltIn(apiVersion: string): boolean {
  const [group = ''] = apiVersion.includes('/') ? apiVersion.split('/') : [''];
  return !group.includes('.') || group.endsWith('.k8s.io');
}
