/** Discovers the kinds that have flows from their CRDs, so that the CLI works with any operator. */
import type { FlowObject } from '../../../api/task-flow/kind.js';
import { KIT_LABEL } from '../../../api/task-flow/annotations.js';
import type { KubeMeta, ObjectKey } from '../../../kube/object.js';
import { listPages } from '../../../kube/pages.js';
import { CliError, usageError } from '../core/cli-error.js';
import type { ClusterConnection } from '../core/cluster.js';

export interface DiscoveredKind {
  apiVersion: string;
  group: string;
  kind: string;
  plural: string;
  role: 'flows' | 'rescue';
}

interface Schema {
  properties?: Record<string, Schema | undefined>;
}

interface Crd {
  metadata: KubeMeta;
  spec: {
    group: string;
    names: { kind: string; plural: string };
    versions: { name: string; storage: boolean; schema?: { openAPIV3Schema?: Schema } }[];
  };
}

/** Recognizes CRDs by the kit's label or, for ob-operator's CRDs, by their schema fields. */
export async function discoverFlowKinds({ kube }: ClusterConnection): Promise<DiscoveredKind[]> {
  const found: DiscoveredKind[] = [];
  for await (const { items } of listPages<Crd>(kube, {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
  })) {
    for (const { metadata, spec } of items) {
      const version = spec.versions.find(({ storage }) => storage);
      const fields = version?.schema?.openAPIV3Schema?.properties;
      const role =
        metadata.labels?.[KIT_LABEL] ??
        (fields?.status?.properties?.operationContext && 'flows') ??
        (fields?.spec?.properties?.targetResName && 'rescue');
      if (role === 'flows' || role === 'rescue')
        found.push({
          ...spec.names,
          role,
          group: spec.group,
          apiVersion: `${spec.group}/${version?.name ?? ''}`,
        });
    }
  }
  return found;
}

/** Resolves a kind name from the command line to exactly one kind. */
export function resolveFlowKind(kinds: readonly DiscoveredKind[], kindName: string): DiscoveredKind {
  const all = kinds.filter(({ role }) => role === 'flows');
  const [first, second] = all.filter(({ kind, plural, group }) =>
    [kind.toLowerCase(), plural, `${plural}.${group}`].includes(kindName.toLowerCase()),
  );
  if (first !== undefined && second === undefined) return first;
  throw new CliError(
    `"${kindName}" matches ${first === undefined ? 'no kind' : 'several kinds'} with flows`,
    {
      hints: [
        `available kinds: ${all.map(({ plural, group }) => `${plural}.${group}`).join(', ') || 'none'}`,
      ],
    },
  );
}

/** Reads the object that `KIND/NAME` refers to. */
export async function findFlowObject(
  cluster: ClusterConnection,
  target: string,
): Promise<{ kind: DiscoveredKind; rescue: DiscoveredKind | undefined; key: ObjectKey; object: FlowObject }> {
  const [kindName = '', name = '', ...more] = target.split('/');
  if (name === '' || more.length > 0) throw usageError(`"${target}" is not of the form KIND/NAME`);
  const kinds = await discoverFlowKinds(cluster);
  const kind = resolveFlowKind(kinds, kindName);
  const key = { apiVersion: kind.apiVersion, kind: kind.kind, namespace: cluster.namespace, name };
  const object = await cluster.kube.get<FlowObject>(key);
  if (object === undefined)
    throw new CliError(`${kind.kind} "${name}" not found in namespace ${cluster.namespace}`);
  return {
    kind,
    key,
    object,
    rescue: kinds.find(({ role, group }) => role === 'rescue' && group === kind.group),
  };
}
