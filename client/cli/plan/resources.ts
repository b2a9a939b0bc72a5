import { API_VERSION } from '../../../api/core/group.js';
import { DR_KIND_NAMES, type DrKind } from '../../../api/plan/kind-names.js';
import type { DRPolicy } from '../../../api/plan/schema/policy.js';
import type { DRPlan, DRPlanExecution, DRWorkflow } from '../../../api/plan/types.js';
import type { KubeClient } from '../../../kube/client.js';
import type { ObjectKey } from '../../../kube/object.js';
import type { CliError } from '../core/cli-error.js';
import { listAll } from '../core/list-all.js';
import { buildMissingObjectError, type MissingObject } from '../core/not-found.js';

/** Maps a kind name to its object type. */
export interface PlanObjects {
  DRPlan: DRPlan;
  DRPlanExecution: DRPlanExecution;
  DRWorkflow: DRWorkflow;
  DRPolicy: DRPolicy;
}

export type PlanKind = DrKind;

/** The singular name of a kind on the command line. */
export const getSingularKindName = (kind: PlanKind): string => DR_KIND_NAMES[kind].word;

const isNamespaced = (kind: PlanKind): boolean => DR_KIND_NAMES[kind].scope === 'Namespaced';

/** Builds an object key. The namespace is ignored for cluster-scoped kinds. */
export const keyFor = (kind: PlanKind, namespace: string, name: string): ObjectKey => ({
  apiVersion: API_VERSION,
  kind,
  ...(isNamespaced(kind) && { namespace }),
  name,
});

/** Lists the full objects of a kind. An undefined namespace means all namespaces. */
export const listObjects = <K extends PlanKind>(
  kube: KubeClient,
  kind: K,
  namespace: string | undefined,
): Promise<PlanObjects[K][]> =>
  listAll<PlanObjects[K]>(
    kube,
    { apiVersion: API_VERSION, kind },
    isNamespaced(kind) ? namespace : undefined,
  );

/**
 * Gets an object by name.
 *
 * @throws CliError that suggests similar names if the object does not exist
 */
export async function getObject<K extends PlanKind>(
  kube: KubeClient,
  kind: K,
  namespace: string,
  name: string,
  formatCommand: (command: string) => string,
): Promise<PlanObjects[K]> {
  const object = await kube.get<PlanObjects[K]>(keyFor(kind, namespace, name));
  if (object !== undefined) return object;
  throw await buildNotFoundError(kube, [kind], { namespace, name, formatCommand });
}

/** Builds the not-found error for a name, with suggestions. */
export const buildNotFoundError = (
  kube: KubeClient,
  kinds: readonly PlanKind[],
  missing: MissingObject,
): Promise<CliError> =>
  buildMissingObjectError(
    kube,
    kinds.map((kind) => DR_KIND_NAMES[kind]),
    missing,
  );
