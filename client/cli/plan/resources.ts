import { API_VERSION } from '../../../api/core/group.js';
import { matchesKindName } from '../../../api/core/kind-descriptor.js';
import { DR_KIND_NAMES, type DrKind } from '../../../api/plan/kind-names.js';
import type { DRPolicy } from '../../../api/plan/schema/policy.js';
import type { DRPlan, DRPlanExecution, DRWorkflow } from '../../../api/plan/types.js';
import type { KubeClient } from '../../../kube/client.js';
import type { ObjectKey } from '../../../kube/object.js';
import { CliError } from '../core/cli-error.js';
import { collectListPages } from '../core/list-all.js';
import { findSimilarNames } from '../../../api/core/similar-names.js';

/** Maps a kind name to its object type. */
export interface PlanObjects {
  DRPlan: DRPlan;
  DRPlanExecution: DRPlanExecution;
  DRWorkflow: DRWorkflow;
  DRPolicy: DRPolicy;
}

export type PlanKind = DrKind;

export const PLAN_KINDS: readonly PlanKind[] = Object.values(DR_KIND_NAMES).map(({ kind }) => kind);

/** Reports whether the CLI has dedicated commands for a kind. */
export const isPlanKind = (kind: string): kind is PlanKind =>
  (PLAN_KINDS as readonly string[]).includes(kind);

/** The singular name of a kind on the command line. */
export const getSingularKindName = (kind: PlanKind): string => DR_KIND_NAMES[kind].word;
export const getPluralKindName = (kind: PlanKind): string => DR_KIND_NAMES[kind].words;

/** Resolves a kind name or alias from the command line. */
export function parsePlanKind(word: string): PlanKind | undefined {
  // An extra alias for the most frequently typed kind.
  if (word.toLowerCase() === 'exec') return 'DRPlanExecution';
  return Object.values(DR_KIND_NAMES).find((kind) => matchesKindName(kind, word))?.kind;
}

export const isNamespaced = (kind: PlanKind): boolean => DR_KIND_NAMES[kind].scope === 'Namespaced';

/** Builds an object key. The namespace is ignored for cluster-scoped kinds. */
export const keyFor = (kind: PlanKind, namespace: string, name: string): ObjectKey => ({
  apiVersion: API_VERSION,
  kind,
  ...(isNamespaced(kind) && { namespace }),
  name,
});

/** Lists a kind page by page and collects the results of `keep`. An undefined namespace means all namespaces. */
export const collectObjects = <K extends PlanKind, Kept>(
  kube: KubeClient,
  kind: K,
  { namespace, keep }: { namespace: string | undefined; keep: (page: PlanObjects[K][]) => Kept[] },
): Promise<Kept[]> =>
  collectListPages<PlanObjects[K], Kept>(
    kube,
    { apiVersion: API_VERSION, kind },
    { namespace: isNamespaced(kind) ? namespace : undefined, keep },
  );

/** Lists the full objects of a kind. An undefined namespace means all namespaces. */
export const listObjects = <K extends PlanKind>(
  kube: KubeClient,
  kind: K,
  namespace: string | undefined,
): Promise<PlanObjects[K][]> => collectObjects(kube, kind, { namespace, keep: (page) => page });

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
export async function buildNotFoundError(
  kube: KubeClient,
  kinds: readonly PlanKind[],
  {
    namespace,
    name,
    formatCommand,
  }: { namespace: string; name: string; formatCommand: (command: string) => string },
): Promise<CliError> {
  const words = new Intl.ListFormat('en-GB', { type: 'disjunction' }).format(kinds.map(getSingularKindName));
  const message = `${words} "${name}" not found${kinds.some(isNamespaced) ? ` in namespace ${namespace}` : ''}`;
  const lists = await Promise.all(
    kinds.map((kind) =>
      collectObjects(kube, kind, {
        namespace: undefined,
        keep: (page) => page.map(({ metadata }) => ({ name: metadata.name, namespace: metadata.namespace })),
      }),
    ),
  );
  const all = lists.flat();
  const here = all.filter((one) => (one.namespace ?? namespace) === namespace).map((one) => one.name);
  const elsewhere = all.filter((one) => one.name === name).flatMap((one) => one.namespace ?? []);
  const near = findSimilarNames(name, [...new Set(here)]);
  const hints: string[] = [];
  if (near.length > 0) hints.push(`did you mean ${near.map((other) => `"${other}"`).join(', ')}?`);
  if (elsewhere.length > 0) {
    hints.push(`it exists in namespace ${elsewhere.join(', ')}: pass -n ${elsewhere[0]}`);
  }
  if (hints.length === 0) {
    hints.push(
      here.length === 0
        ? kinds.some(isNamespaced)
          ? `there are none in namespace ${namespace}; choose another namespace with -n NAMESPACE`
          : 'there are none in the cluster'
        : `to list them: ${formatCommand(`get ${getPluralKindName(kinds[0]!)}`)}`,
    );
  }
  return new CliError(message, { hints });
}
