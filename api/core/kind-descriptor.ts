import type { z } from 'zod';

/** A column of `kubectl get`. */
export interface PrinterColumn {
  name: string;
  type: 'string' | 'date' | 'integer';
  jsonPath: string;
  description: string;
  /** 1 shows the column only with `-o wide`. */
  priority?: 1;
}

/** The annotations that admission manages on objects of a kind. */
export interface AdmissionStamps {
  /** Annotations that only admission and the bridge may write. */
  guarded: readonly string[];
  /**
   * The annotation that cancels an object. Admission records who set it. If absent, a cancel is one of the `requests`.
   */
  cancel?: string;
  /**
   * Annotations that carry manual requests. Admission removes and records them, even on an object that is being
   * deleted.
   */
  requests?: readonly string[];
  /** Whether admission stamps an object again whenever its spec changes. */
  onSpecChange?: true;
}

/** A validating webhook for another project's namespaced resource, whose objects a kind controls. It fails open. */
export interface AdmissionGuard {
  /** Unique within the kind's group. */
  name: string;
  apiVersion: string;
  resources: readonly string[];
  operations: readonly ('UPDATE' | 'DELETE')[];
  /** CEL expressions that must all be true for a request to reach the bridge. */
  matchConditions: readonly { name: string; expression: string }[];
}

/** The roles in `deploy/rbac`, for components and for users. */
export type AccessRole =
  | 'bridge'
  | 'worker'
  | 'view'
  | 'edit'
  | 'operator'
  | 'driller'
  | 'planner'
  | 'approver';

/** What a role may do with objects of a kind. */
export interface Access {
  role: AccessRole;
  /** Kubernetes API verbs or Drover's custom verbs (see docs/plans/permissions.md). */
  verbs: readonly string[];
  /** The subresource. If absent, the rule covers the object itself. */
  part?: 'status' | 'finalizers' | 'log' | 'state' | 'outputs' | 'inventory';
  /** A comment to generate above the rule. */
  why?: string;
}

/** The names of a kind. They are separate so that a CLI command that only lists objects does not load any schema. */
export interface KindName {
  group: string;
  version: string;
  kind: string;
  /** Resource name. */
  plural: string;
  /** The short name for kubectl, if any. */
  shortName?: string;
  /** The singular noun used in messages and commands. */
  word: string;
  /** The plural of `word`. */
  words: string;
  /** Printed when nothing is found, if users may mean another kind by `word`. */
  disambiguation?: string;
  scope: 'Namespaced' | 'Cluster';
}

/** The single description of a kind. CRDs, RBAC, webhooks, the reference and the CLI are generated from it. */
export interface KindDescriptor extends KindName {
  /**
   * Set if the kind belongs to another project's API group. A bridge serves it only when `--systems` names its system.
   * Its CRD is in `deploy/crds/<system>/` and never replaces an installed one, its RBAC is in
   * `deploy/<system>/rbac.yaml`, and its admission fails open.
   */
  foreign?: { system: string };
  description: string;
  spec: z.ZodType;
  /** Absent if the kind has no status. */
  status?: z.ZodType;
  columns: readonly PrinterColumn[];
  /** Whether admission reviews creates, updates and deletes. */
  reviewed: boolean;
  /** Absent if admission does not mutate objects of this kind. */
  stamps?: AdmissionStamps;
  /** An annotation that admission puts back when an update, such as `kubectl replace`, drops it. */
  keptAnnotation?: string;
  guards?: readonly AdmissionGuard[];
  /** The source of the rules in `deploy/rbac`. */
  access: readonly Access[];
  /** Paths that field selectors may use. */
  selectable: readonly string[];
}

/** Whether a CLI argument refers to a kind by its noun, kind, resource name or short name. */
export const matchesKindName = (kind: KindName, word: string): boolean =>
  [kind.word, kind.words, kind.kind.toLowerCase(), kind.plural, kind.shortName].includes(word.toLowerCase());
