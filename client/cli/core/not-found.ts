import type { KindName } from '../../../api/core/kind-descriptor.js';
import { findSimilarNames } from '../../../api/core/similar-names.js';
import type { KubeClient } from '../../../kube/client.js';
import { KubeError } from '../../../kube/error.js';
import type { KubeObject } from '../../../kube/object.js';
import { CliError } from './cli-error.js';
import { toKindArgument, typeOfKind } from './kind-words.js';
import { collectListPages } from './list-all.js';

export interface MissingObject {
  /** Undefined if all namespaces were searched. */
  namespace: string | undefined;
  name: string;
  formatCommand: (command: string) => string;
}

type Place = Pick<KubeObject['metadata'], 'name' | 'namespace'>;

/** Builds the error for a name that no object of the kinds has, with similar names and other namespaces as hints. */
export async function buildMissingObjectError(
  kube: KubeClient,
  kinds: readonly KindName[],
  { namespace, name, formatCommand }: MissingObject,
): Promise<CliError> {
  const words = new Intl.ListFormat('en-GB', { type: 'disjunction' }).format(kinds.map(({ word }) => word));
  const isNamespaced = kinds.some(({ scope }) => scope === 'Namespaced');
  const where = namespace === undefined ? 'any namespace' : `namespace ${namespace}`;
  const message = `${words} "${name}" not found${isNamespaced ? ` in ${where}` : ''}`;
  const lists = await Promise.all(kinds.map((kind) => listPlaces(kube, kind, namespace)));
  if (lists.every((list) => list === undefined)) return new CliError(message);

  const all = lists.flatMap((list) => list ?? []);
  const here = all.filter((one) => namespace === undefined || (one.namespace ?? namespace) === namespace);
  const elsewhere = all.filter((one) => one.name === name).flatMap((one) => one.namespace ?? []);
  const near = findSimilarNames(name, [...new Set(here.map((one) => one.name))]);
  const hints: string[] = [];
  if (near.length > 0) hints.push(`did you mean ${near.map((other) => `"${other}"`).join(', ')}?`);
  if (elsewhere.length > 0)
    hints.push(`it exists in namespace ${elsewhere.join(', ')}: pass -n ${elsewhere[0]}`);
  if (hints.length > 0) return new CliError(message, { hints });
  if (here.length > 0) hints.push(`to list them: ${formatCommand(`get ${toKindArgument(kinds[0]!.words)}`)}`);
  else if (isNamespaced && namespace !== undefined)
    hints.push(`there are none in ${where}; choose another namespace with -n NAMESPACE`);
  else hints.push('there are none in the cluster');
  if (kinds.length === 1) hints.push(...kinds.flatMap(({ disambiguation }) => disambiguation ?? []));
  return new CliError(message, { hints });
}

/** Lists as widely as the user may. A hint that cannot be computed must not replace the error that it belongs to. */
async function listPlaces(
  kube: KubeClient,
  kind: KindName,
  fallbackNamespace: string | undefined,
): Promise<Place[] | undefined> {
  const list = (namespace: string | undefined): Promise<Place[] | undefined> =>
    collectListPages<KubeObject, Place>(kube, typeOfKind(kind), {
      namespace,
      metadataOnly: true,
      keep: (page) => page.map(({ metadata }) => ({ name: metadata.name, namespace: metadata.namespace })),
    }).catch((error: unknown) => {
      if (error instanceof KubeError) return undefined;
      throw error;
    });
  return (await list(undefined)) ?? (kind.scope === 'Namespaced' ? list(fallbackNamespace) : undefined);
}
