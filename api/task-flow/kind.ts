/** Kinds: what objects look like, apart from what is done for them. */
import type { z } from 'zod';
import type { PrinterColumn } from '../core/kind-descriptor.js';
import type { ObjectMeta } from '../core/schema.js';
import type { FlowStatus } from './status.js';

/** What every object of the API server has. */
export interface Resource {
  metadata: ObjectMeta;
}

/** Names a namespaced kind, and carries the type of its objects. */
export interface ResourceType<T extends Resource = Resource> {
  readonly apiVersion: string;
  readonly kind: string;
  readonly plural: string;
  /** For the compiler only; never set. */
  readonly type?: T;
}

/** The type of the objects of a kind. */
export type ObjectOf<K extends ResourceType> = NonNullable<K['type']>;

/** An object that flows look after. */
export interface FlowObject<Spec = unknown, Shown = object, Status extends string = string> extends Resource {
  spec: Spec;
  status?: Partial<Shown> & FlowStatus<Status>;
}

/** What {@link defineKind} is given. */
export interface KindOptions<Spec, Shown, Status extends string> {
  group: string;
  version: string;
  kind: string;
  /** Default: the kind in lower case, with an `s`. */
  plural?: string;
  description: string;
  spec: z.ZodType<Spec>;
  /** Your own fields of the status. Each is optional or has a default; the kit adds its own. */
  status?: z.ZodType<Shown> & { shape: z.ZodRawShape };
  /** The values of `status.status`. The kit adds `Failed`, for a flow that has used up its retries. */
  statuses: readonly Status[];
  /** Columns of `kubectl get`, after Status. */
  columns?: readonly PrinterColumn[];
}

/** A kind of your own. */
export type Kind<Spec = unknown, Shown = object, Status extends string = string> = KindOptions<
  Spec,
  Shown,
  Status
> &
  ResourceType<FlowObject<Spec, Shown, Status>>;

export type SpecOf<K extends Kind> = ObjectOf<K>['spec'];
export type StatusOf<K extends Kind> = K['statuses'][number];
export type ShownOf<K extends Kind> = z.output<NonNullable<K['status']>>;

/** Names a kind that somebody else defines, with as much of its type as you use. */
export const resourceType = <T extends object>(
  apiVersion: string,
  kind: string,
  plural = `${kind.toLowerCase()}s`,
): ResourceType<T & Resource> => ({ apiVersion, kind, plural });

/** Declares a kind. Its CRD and all types of its flows follow from this. */
export function defineKind<Spec, const Status extends string, Shown = object>(
  options: KindOptions<Spec, Shown, Status>,
): Kind<Spec, Shown, Status> {
  const { group, version, kind, plural } = options;
  return {
    ...options,
    ...resourceType<FlowObject<Spec, Shown, Status>>(`${group}/${version}`, kind, plural),
  };
}
