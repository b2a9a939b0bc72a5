/** Discovers the kinds that have flows from their CRDs, so that the CLI works with any operator. */
import type { FlowObject } from '../../../api/task-flow/kind.js';
import { KIT_LABEL } from '../../../api/task-flow/annotations.js';
import type { KubeMeta, ObjectKey } from '../../../kube/object.js';
import { listPages } from '../../../kube/pages.js';
import { CliError, usageError } from '../core/cli-error.js';
import type { ClusterConnection } from '../core/cluster.js';
import type { PrinterColumn } from '../../../api/core/kind-descriptor.js';
import type { CommandContext } from '../core/context.js';
import type { CliKind, Subject } from '../core/kind-support.js';
import { namesKind, typeOfKind } from '../core/kind-words.js';
import { buildMissingObjectError } from '../core/not-found.js';

interface Schema {
  properties?: Record<string, Schema | undefined>;
}

interface Crd {
  metadata: KubeMeta;
  spec: {
    group: string;
    scope: 'Namespaced' | 'Cluster';
    names: { kind: string; plural: string; shortNames?: string[] };
    versions: {
      name: string;
      storage: boolean;
      schema?: { openAPIV3Schema?: Schema };
      additionalPrinterColumns?: PrinterColumn[];
    }[];
  };
}

/** Recognizes CRDs by the kit's label or, for ob-operator's CRDs, by their schema fields. */
export async function discoverFlowKinds(
  { kube }: ClusterConnection,
  signal?: AbortSignal,
): Promise<CliKind[]> {
  const found: CliKind[] = [];
  const type = { apiVersion: 'apiextensions.k8s.io/v1', kind: 'CustomResourceDefinition' };
  for await (const { items } of listPages<Crd>(kube, type, { signal }))
    found.push(...items.flatMap(toFlowKind));
  return found;
}

function toFlowKind({ metadata, spec: { group, scope, names, versions } }: Crd): CliKind[] {
  const version = versions.find(({ storage }) => storage);
  const fields = version?.schema?.openAPIV3Schema?.properties;
  const role =
    metadata.labels?.[KIT_LABEL] ??
    (fields?.status?.properties?.operationContext && 'flows') ??
    (fields?.spec?.properties?.targetResName && 'rescue');
  if (version === undefined || (role !== 'flows' && role !== 'rescue')) return [];
  const { kind, plural, shortNames: [shortName] = [] } = names;
  const columns = version.additionalPrinterColumns ?? [];
  return [
    {
      group,
      version: version.name,
      kind,
      plural,
      shortName,
      word: kind.toLowerCase(),
      words: plural,
      scope,
      role,
      columns,
    },
  ];
}

/** Resolves a word from the command line to exactly one kind. */
export function resolveFlowKind(
  kinds: readonly CliKind[],
  word: string,
  { withRescues = false } = {},
): { found: CliKind } | { found: undefined; error: CliError } {
  const all = kinds.filter(({ role }) => withRescues || role === 'flows');
  const [first, second] = all.filter((kind) => namesKind(kind, word));
  if (first !== undefined && second === undefined) return { found: first };
  const error = new CliError(
    `"${word}" matches ${first === undefined ? 'no kind' : 'several kinds'} with flows`,
    {
      hints: [
        `available kinds: ${all.map(({ plural, group }) => `${plural}.${group}`).join(', ') || 'none'}`,
      ],
    },
  );
  return { found: undefined, error };
}

/** Reads the object that `KIND/NAME` refers to, and finds the rescue kind of its operator. */
export async function findFlowObject(
  context: CommandContext,
  target: string,
): Promise<Subject<FlowObject> & { key: ObjectKey; rescue: CliKind | undefined }> {
  const [word = '', name = '', ...more] = target.split('/');
  if (name === '' || more.length > 0) throw usageError(`"${target}" is not of the form KIND/NAME`);
  const cluster = await context.openCluster();
  const { kube, namespace } = cluster;
  const kinds = await discoverFlowKinds(cluster);
  const search = resolveFlowKind(kinds, word);
  if (search.found === undefined) throw search.error;
  const kind = search.found;
  const key = { ...typeOfKind(kind), namespace, name };
  const object = await kube.get<FlowObject>(key);
  if (object === undefined)
    throw await buildMissingObjectError(kube, [kind], {
      namespace,
      name,
      formatCommand: context.formatCommand,
    });
  const rescue = kinds.find(({ role, group }) => role === 'rescue' && group === kind.group);
  return { context, cluster, kind, key, object, rescue };
}
