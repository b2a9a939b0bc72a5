/** Pure functions that build request bodies for writes. */
import { isObject } from '../../../../api/core/json.js';
import type { KubeObject } from '../../../../kube/object.js';

/** The body of a merge patch: the object without its identifying fields. */
export function patchBody(object: KubeObject): Record<string, unknown> {
  const { apiVersion: _v, kind: _k, metadata, ...rest } = object;
  const { name: _n, namespace: _s, ...meta } = metadata;
  return { ...rest, ...(Object.keys(meta).length > 0 && { metadata: meta }) };
}

/**
 * Builds the body of a PUT. Finalizers and owner references are kept unless the manifest sets them. So are immutable
 * fields assigned by the server or a controller. Without them, the PUT would be rejected or would detach the object
 * from its backing resource.
 */
export function buildReplaceBody(object: KubeObject, current: KubeObject): KubeObject {
  const { finalizers, ownerReferences, uid, resourceVersion } = current.metadata;
  const body: KubeObject = {
    ...object,
    metadata: {
      ...(finalizers !== undefined && { finalizers }),
      ...(ownerReferences !== undefined && { ownerReferences }),
      ...object.metadata,
      ...(uid !== undefined && { uid }),
      ...(resourceVersion !== undefined && { resourceVersion }),
    },
  };
  const assigned = ASSIGNED[`${object.apiVersion}/${object.kind}`] ?? [];
  if (assigned.length === 0 || !isObject(current.spec)) return body;
  const kept = Object.fromEntries(
    assigned.flatMap((field) => {
      const value = (current.spec as Record<string, unknown>)[field];
      return value === undefined ? [] : [[field, value]];
    }),
  );
  return { ...body, spec: { ...kept, ...(isObject(object.spec) ? object.spec : {}) } };
}

const ASSIGNED: Record<string, readonly string[]> = {
  'v1/Service': ['clusterIP', 'clusterIPs', 'healthCheckNodePort'],
  'v1/PersistentVolumeClaim': ['volumeName', 'storageClassName', 'volumeMode'],
};

/** Adds a resourceVersion precondition to a body. */
export function withResourceVersion<T extends { metadata?: unknown }>(body: T, pin: string | undefined): T {
  if (pin === undefined) return body;
  return { ...body, metadata: { ...(isObject(body.metadata) ? body.metadata : {}), resourceVersion: pin } };
}
