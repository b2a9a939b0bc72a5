/** This folder lists the Kubernetes requests of the action handlers, for both readiness and `drover rbac` (O12.12). */
import { STAND_IN } from '../../../../api/plan/forecast/planned-steps.js';
import { renderString } from '../../../../api/plan/template/render.js';
import type { RenderScope } from '../../../../api/plan/template/render.js';

export const isUnknown = (text: string | undefined): boolean => text?.includes(STAND_IN) === true;

export interface Need {
  verbs: readonly string[];
  /** An absent namespace or name means all of them. A cluster-scoped kind ignores the namespace. */
  on: { apiVersion: string; kind: string; namespace?: string | undefined; name?: string | undefined };
  subresource?: string | undefined;
  /** Only the automatic undo has this need. */
  isForUndo?: boolean;
  /** Only some runs or diagnoses use it, so it is granted, but readiness does not warn without it. */
  isOptional?: boolean;
  /** It allows reading every Secret of a namespace, so it is granted only on request. */
  listsSecrets?: boolean;
  /** RBAC can limit `create` to a name only if the request's URL has one, as that of a server-side apply does. */
  createsByName?: boolean;
}

export interface NeedContext {
  scope: RenderScope;
  /** The plan's namespace. */
  namespace: string;
}

export const optionalNeed = (verbs: readonly string[], on: Need['on']): Need => ({
  verbs,
  on,
  isOptional: true,
});

export const coreObjects = (kind: string, namespace?: string, name?: string): Need['on'] => ({
  apiVersion: 'v1',
  kind,
  namespace,
  name,
});

export const renderNamespace = (written: string | undefined, { scope, namespace }: NeedContext): string =>
  renderString(written ?? '', scope).trim() || namespace;
