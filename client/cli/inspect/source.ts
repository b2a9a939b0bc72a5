/** Reads the objects of one kind, in the namespace that the flags select. */
import type { PrinterColumn } from '../../../api/core/kind-descriptor.js';
import { isKindNotFound } from '../../../kube/error.js';
import type { KubeObject } from '../../../kube/object.js';
import type { ClusterConnection } from '../core/cluster.js';
import { inNamespace, type CommandContext } from '../core/context.js';
import type { CliKind, KindSupport, Subject } from '../core/kind-support.js';
import { typeOfKind } from '../core/kind-words.js';
import { collectListPages } from '../core/list-all.js';
import { loadKindSupport } from './kinds.js';
import type { InspectFlags } from './request.js';

export interface KindSource {
  kind: CliKind;
  support: KindSupport;
  cluster: ClusterConnection;
  /** Undefined for all namespaces, and for a cluster-scoped kind. */
  namespace: string | undefined;
  /** Whether rows need a NAMESPACE column. */
  spansNamespaces: boolean;
  /** Keeps only what `show` returns, because there can be 100,000 objects. */
  list<Shown>(show: (object: KubeObject) => Shown[]): Promise<Shown[]>;
  /** With `-A`, several objects can have the name. */
  find(name: string): Promise<KubeObject[]>;
  toSubject(object: KubeObject): Subject;
  loadColumns(): Promise<readonly PrinterColumn[]>;
  /** Adds the system's advice to the error of a missing CRD. */
  rethrow(this: void, error: unknown): never;
}

export async function openKindSource(
  context: CommandContext,
  kind: CliKind,
  flags: Pick<InspectFlags, 'allNamespaces' | 'selector'>,
): Promise<KindSource> {
  const [support, cluster] = await Promise.all([loadKindSupport(kind), context.openCluster()]);
  const { kube } = cluster;
  const type = typeOfKind(kind);
  const spansNamespaces = kind.scope === 'Namespaced' && flags.allNamespaces === true;
  const namespace =
    kind.scope === 'Cluster' || spansNamespaces
      ? undefined
      : (context.options.namespace ?? support.defaultNamespace ?? cluster.namespace);
  const rethrow = (error: unknown): never => {
    const isCrdMissing = isKindNotFound(error);
    throw (isCrdMissing ? support.explainMissingCrd?.(context) : undefined) ?? error;
  };
  return {
    kind,
    support,
    cluster,
    namespace,
    spansNamespaces,
    rethrow,
    list: <Shown>(show: (object: KubeObject) => Shown[]) =>
      collectListPages<KubeObject, Shown>(kube, type, {
        namespace,
        labelSelector: flags.selector,
        keep: (page) => page.flatMap(show),
      }).catch(rethrow),
    async find(name) {
      if (!spansNamespaces) {
        const object = await kube.get({ ...type, namespace, name }).catch(rethrow);
        return object === undefined ? [] : [object];
      }
      const filter = { namespace, fieldSelector: `metadata.name=${name}` };
      return collectListPages<KubeObject, KubeObject>(kube, type, { ...filter, keep: (page) => page }).catch(
        rethrow,
      );
    },
    toSubject(object) {
      const own = object.metadata.namespace ?? cluster.namespace;
      // Suggested commands need -n only if the same command line would select another namespace.
      const its = spansNamespaces ? inNamespace(context, own) : context;
      return { context: its, cluster: { ...cluster, namespace: own }, kind, object };
    },
    loadColumns: async () => kind.columns ?? support.loadColumns?.() ?? loadDescribedColumns(kind),
  };
}

async function loadDescribedColumns({ group, kind }: CliKind): Promise<readonly PrinterColumn[]> {
  const { ALL_KINDS } = await import('../../../api/kinds.js');
  return ALL_KINDS.find((each) => each.group === group && each.kind === kind)?.columns ?? [];
}
