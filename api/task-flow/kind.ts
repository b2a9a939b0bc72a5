/** Kinds: the schemas of objects, separate from how they are reconciled. */
import type { z } from 'zod';
import type { PrinterColumn } from '../core/kind-descriptor.js';
import type { ObjectMeta } from '../core/schema.js';
import type { FlowStatus } from './status.js';

/** The fields that every Kubernetes object has. */
export interface Resource {
  metadata: ObjectMeta;
}

/** Identifies a namespaced kind and carries the TypeScript type of its objects. */
export interface ResourceType<T extends Resource = Resource> {
  readonly apiVersion: string;
  readonly kind: string;
  readonly plural: string;
  /** For the compiler only; never set. */
  readonly type?: T;
}

/** The type of the objects of a kind. */
export type ObjectOf<K extends ResourceType> = NonNullable<K['type']>;

/** An object that is managed by flows. */
export interface FlowObject<Spec = unknown, Shown = object, Status extends string = string> extends Resource {
  spec: Spec;
  status?: Partial<Shown> & FlowStatus<Status>;
}

export interface KindOptions<Spec, Shown, Status extends string> {
  group: string;
  version: string;
  kind: string;
  /** Default: the kind in lower case, with an `s`. */
  plural?: string;
  description: string;
  spec: z.ZodType<Spec>;
  /** Your own status fields. Each must be optional or have a default; the kit adds its own fields. */
  status?: z.ZodType<Shown> & { shape: z.ZodRawShape };
  /** The values of `status.status`. The kit adds `Failed` for a flow that has exhausted its retries. */
  statuses: readonly Status[];
  /** Additional `kubectl get` columns, shown after Status. */
  columns?: readonly PrinterColumn[];
}

/** A custom kind that your operator defines. */
export type Kind<Spec = unknown, Shown = object, Status extends string = string> = KindOptions<
  Spec,
  Shown,
  Status
> &
  ResourceType<FlowObject<Spec, Shown, Status>>;

export type SpecOf<K extends Kind> = ObjectOf<K>['spec'];
export type StatusOf<K extends Kind> = K['statuses'][number];
export type ShownOf<K extends Kind> = z.output<NonNullable<K['status']>>;

/** Refers to a kind that is defined elsewhere. Declare only the fields that you use. */
export const resourceType = <T extends object>(
  apiVersion: string,
  kind: string,
  plural = `${kind.toLowerCase()}s`,
): ResourceType<T & Resource> => ({ apiVersion, kind, plural });

/** Declares a kind. Its CRD and the types of its flows are derived from this declaration. */
export function defineKind<Spec, const Status extends string, Shown = object>(
  options: KindOptions<Spec, Shown, Status>,
): Kind<Spec, Shown, Status> {
  const { group, version, kind, plural } = options;
  return {
    ...options,
    ...resourceType<FlowObject<Spec, Shown, Status>>(`${group}/${version}`, kind, plural),
  };
}
