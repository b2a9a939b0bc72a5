/** An object of any kind. */
import type { ObjectMeta } from '../api/core/schema.js';

export interface KubeObject {
  apiVersion?: string;
  kind?: string;
  metadata: KubeMeta;
  [field: string]: unknown;
}

/** An object with apiVersion and kind set, as in a manifest. */
export interface TypedObject extends KubeObject {
  apiVersion: string;
  kind: string;
}

export interface KubeMeta extends ObjectMeta {
  generateName?: string;
  managedFields?: ManagedFields[];
}

/** One field manager's entry in `metadata.managedFields`. */
export interface ManagedFields {
  manager?: string;
  operation?: string;
  subresource?: string;
  apiVersion?: string;
  /** The time of the manager's last write, by the API server's clock. */
  time?: string;
  fieldsV1?: Record<string, unknown>;
}

/** Identifies an object. */
export interface ObjectKey {
  apiVersion: string;
  kind: string;
  namespace?: string;
  name: string;
}

/** Formats a key as `kind namespace/name` for messages. */
export const describeKey = (key: { kind: string; namespace?: string; name: string }): string =>
  `${key.kind} ${key.namespace === undefined ? '' : `${key.namespace}/`}${key.name}`;

/** Removes managedFields, which an apply must not include and a cache does not need. */
export function withoutManagedFields<T extends { metadata: object }>(object: T): T {
  const { managedFields: _, ...metadata } = object.metadata as KubeMeta;
  return { ...object, metadata };
}
