/** Copies the Recipe and the metadata of a discovered application's namespaces to the peer (P18.7). */
import { createHash } from 'node:crypto';
import { GROUP } from '../../api/core/group.js';
import { canonicalJson, isObject } from '../../api/core/json.js';
import { viewState } from '../../api/placement/managed-objects.js';
import { OCM_APIS, RAMEN_API, RAMEN_LABELS, recipeWorkName } from '../../api/placement/names.js';
import { recipeObjectOf } from '../../api/placement/recipe.js';
import type { KubeObject, TypedObject } from '../../kube/object.js';
import type { RemoveResult, WriteResult } from '../../workflows/placement/contract/activities.js';
import type { DrpcContext } from './drpc-context.js';
import { HUB_OBJECT_KEYS, type DrpcObjectNames, type PlacementHubClient } from './hub.js';
import { readRamenSettings } from './settings.js';
import { recreateView } from './observe/views.js';
import { writeOrphaningWork } from './works.js';

type Source = { apiVersion: string; kind: string; name: string; namespace?: string };
type Read =
  | { kind: 'Found'; object: TypedObject }
  | { kind: 'Missing'; message: string; isPending?: boolean };

const VIEW_WAIT_MS = 5000;
/** On the views of a copy: identifies their placement. */
const COPY_LABEL = `${GROUP}/copy-for`;
const NAMESPACE = { apiVersion: 'v1', kind: 'Namespace' };
const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';

export async function writePeerCopies(
  hub: PlacementHubClient,
  { drpc, names }: DrpcContext,
  { from, to, signal }: { from: string; to: string; signal: AbortSignal },
): Promise<WriteResult> {
  if (drpc === undefined) return { kind: 'Missing', message: 'the DRPlacementControl no longer exists' };
  const read = await readRamenSettings(hub);
  if (read.kind === 'bad') return { kind: 'Rejected', message: read.message };
  const { opsNamespace, retainNamespaceSCCAcrossPeers } = read.settings;
  const isDiscovered = drpc.metadata.namespace === opsNamespace;
  const recipe = recipeObjectOf(drpc, { vrgNamespace: names.vrgNamespace, opsNamespace });
  // Otherwise a user could overwrite the Recipe of another namespace on the peer.
  if (recipe !== undefined && !isDiscovered && recipe.namespace !== names.vrgNamespace)
    return {
      kind: 'Rejected',
      message: `Recipe ${recipe.namespace}/${recipe.name} is outside the application's namespace; move it to ${names.vrgNamespace}`,
    };
  const sources: Source[] = [
    ...(isDiscovered ? (drpc.spec.protectedNamespaces ?? []) : []).map((name) => ({ ...NAMESPACE, name })),
    ...(recipe === undefined ? [] : [{ apiVersion: RAMEN_API, kind: 'Recipe', ...recipe }]),
  ];
  const kept = await listCopyViews(hub, names, from);
  const reads = await Promise.all(
    sources.map((source) => readOnCluster(hub, { cluster: from, names, source, signal, kept })),
  );
  // A slow agent's answers are left for the next attempt, which would otherwise be too impatient again.
  const isPending = reads.some((one) => one.kind === 'Missing' && one.isPending);
  await removeCopyViews(hub, names, isPending ? [to] : [from, to]);
  const keepsScc = retainNamespaceSCCAcrossPeers && drpc.spec.retainNamespaceSCCAcrossPeers === true;
  const copies = reads.flatMap((one) => (one.kind === 'Found' ? [toPeerCopy(one.object, keepsScc)] : []));
  const results = [
    ...(await writeNamespaces(hub, names, {
      from,
      to,
      copies: copies.filter(({ kind }) => kind === 'Namespace'),
    })),
    ...(await writeRecipe(hub, names, { from, to, copy: copies.find(({ kind }) => kind === 'Recipe') })),
    ...reads.filter((one) => one.kind === 'Missing'),
  ];
  return results.find((result) => 'message' in result) ?? { kind: 'Written' };
}

/** OpenShift assigns the `sa.scc` ranges of each cluster by itself, unless the user wants the same ones on both. */
export function toPeerCopy(
  { apiVersion, kind, metadata, ...rest }: TypedObject,
  keepsScc: boolean,
): TypedObject {
  const { name, namespace, labels } = metadata;
  const annotations = Object.fromEntries(
    Object.entries(metadata.annotations ?? {}).filter(
      ([key]) => key !== LAST_APPLIED && (keepsScc || !key.includes('sa.scc')),
    ),
  );
  return kind === 'Namespace'
    ? { apiVersion, kind, metadata: { name, labels: { ...labels }, annotations } }
    : {
        apiVersion,
        kind,
        metadata: { name, namespace, labels: { ...labels }, annotations },
        spec: rest['spec'] ?? {},
      };
}

/** The source gets bare manifests, or its work agent would keep reverting the user's edits to an earlier copy. */
async function writeNamespaces(
  hub: PlacementHubClient,
  names: DrpcObjectNames,
  { from, to, copies }: { from: string; to: string; copies: TypedObject[] },
): Promise<WriteResult[]> {
  if (copies.length === 0) return [];
  const write = (cluster: string, manifests: TypedObject[]): Promise<WriteResult> =>
    writeOrphaningWork(hub, { cluster, name: names.namespaceWork, names }, (existing) => {
      const byName = new Map(
        [...existing, ...manifests].map((manifest) => [manifest.metadata.name, manifest]),
      );
      return [...byName.values()];
    });
  const bare = copies.map(({ metadata: { name } }) => ({ ...NAMESPACE, metadata: { name } }));
  return [await write(from, bare), await write(to, copies)];
}

/** The source keeps its Recipe but loses the ManifestWork, for the same reason. */
async function writeRecipe(
  hub: PlacementHubClient,
  names: DrpcObjectNames,
  { from, to, copy }: { from: string; to: string; copy: TypedObject | undefined },
): Promise<WriteResult[]> {
  if (copy === undefined) return [];
  await removeRecipeWork(hub, names, from);
  const name = recipeWorkName(names.drpc.name, names.vrgNamespace);
  return [await writeOrphaningWork(hub, { cluster: to, name, names }, () => [copy])];
}

/** Deletes the Recipe's ManifestWorks and any unanswered views. The Recipes stay. */
export async function removePeerCopies(
  hub: PlacementHubClient,
  names: DrpcObjectNames,
  clusters: readonly string[],
): Promise<RemoveResult> {
  for (const cluster of clusters) await removeRecipeWork(hub, names, cluster);
  await removeCopyViews(hub, names, clusters);
  return { kind: 'Requested' };
}

async function removeRecipeWork(
  hub: PlacementHubClient,
  { drpc, vrgNamespace }: DrpcObjectNames,
  cluster: string,
): Promise<void> {
  const name = recipeWorkName(drpc.name, vrgNamespace);
  if ((await hub.work(cluster, name)) !== undefined)
    await hub.kube.delete(HUB_OBJECT_KEYS.work(cluster, name));
}

const copyIdOf = ({ view }: DrpcObjectNames): string =>
  createHash('sha256').update(view).digest('hex').slice(0, 32);

const listCopyViews = (
  hub: PlacementHubClient,
  names: DrpcObjectNames,
  cluster: string,
): Promise<KubeObject[]> =>
  hub.list(
    { apiVersion: OCM_APIS.view, kind: 'ManagedClusterView' },
    { namespace: cluster, labelSelector: `${COPY_LABEL}=${copyIdOf(names)}` },
  );

async function removeCopyViews(
  hub: PlacementHubClient,
  names: DrpcObjectNames,
  clusters: readonly string[],
): Promise<void> {
  for (const cluster of clusters)
    for (const { metadata } of await listCopyViews(hub, names, cluster))
      await hub.kube.delete(HUB_OBJECT_KEYS.view(cluster, metadata.name));
}

/** Reads an object through a view that exists only for this read, so that no agent polls it in between. */
async function readOnCluster(
  hub: PlacementHubClient,
  options: {
    cluster: string;
    names: DrpcObjectNames;
    source: Source;
    signal: AbortSignal;
    kept: KubeObject[];
  },
): Promise<Read> {
  const { cluster, names, source, signal, kept } = options;
  const { apiVersion, kind, ...place } = source;
  const [version, apiGroup = ''] = apiVersion.split('/').toReversed();
  const name = `${names.drpc.name}-${place.namespace ?? place.name}-${kind.toLowerCase()}-mcv`;
  const view = await recreateView(
    hub,
    {
      apiVersion: OCM_APIS.view,
      kind: 'ManagedClusterView',
      metadata: {
        name,
        namespace: cluster,
        labels: { [RAMEN_LABELS.excludeFromBackup]: 'true', [COPY_LABEL]: copyIdOf(names) },
      },
      spec: { scope: { apiGroup, version, kind, ...place } },
    },
    {
      waitMs: () => VIEW_WAIT_MS,
      signal,
      keptUid: kept.find(({ metadata }) => metadata.name === name)?.metadata.uid,
    },
  );
  const state = view === undefined ? 'processing' : viewState(view);
  const object = view?.status?.result;
  if (state === 'found' && isSource(object, source)) return { kind: 'Found', object };
  const what = `${kind} ${place.namespace === undefined ? '' : `${place.namespace}/`}${place.name}`;
  if (state === 'absent')
    return { kind: 'Missing', message: `${what} does not exist on ${cluster}; create it there` };
  const cause = view?.status?.conditions?.[0]?.message?.slice(0, 300) ?? 'its view has no result';
  return {
    kind: 'Missing',
    isPending: state === 'processing',
    message: `${what} cannot be read on ${cluster}: ${cause}; check the view agent of ${cluster}`,
  };
}

/** A cluster may report anything, and must not be able to place other objects on its peer. */
function isSource(value: unknown, source: Source): value is TypedObject {
  if (!isObject(value) || !isObject(value.metadata)) return false;
  const { name, namespace } = value.metadata;
  return (
    canonicalJson({ apiVersion: value.apiVersion, kind: value.kind, name, namespace }) ===
    canonicalJson(source)
  );
}
