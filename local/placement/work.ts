/** The work agent: applies ManifestWorks to its cluster (open-cluster-management.io/ocm, pkg/work/spoke). */
import type { KubeMeta, KubeObject, ObjectKey, TypedObject } from '../../kube/object.js';
import { isKindNotFound, KubeError } from '../../kube/error.js';
import { DelayTracker, type SimAgent, type SimAgentContext } from './agent.js';
import { createSimCache, splitCacheKey } from './cache.js';
import { toSortedJson } from './canonical.js';
import { SIM_KINDS, setSimCondition, type SimManifestWork } from './kinds.js';
import { createSimWorkQueue } from './queue.js';

const FINALIZER = 'cluster.open-cluster-management.io/manifest-work-cleanup';
const REQUEUE_MS = 100;

/** The record, kept on the managed cluster, of what a ManifestWork applied. */
interface AppliedWork extends KubeObject {
  spec: { manifestWorkName: string };
  status?: { appliedResources?: ObjectKey[]; evictionStartTime?: string };
}

export function createWorkAgent(context: SimAgentContext): SimAgent {
  const { cluster, hub, own, link, log } = context;
  const delays = new DelayTracker();
  /** By ManifestWork: the version that was last applied, and when to apply it again even if it is unchanged. */
  const applied = new Map<string, { version: string; until: number }>();
  const works = createSimCache<SimManifestWork>({
    ...SIM_KINDS.work,
    kube: hub,
    namespace: cluster,
    link,
    log,
    onKey: (key) => queue.add(key),
  });
  const queue = createSimWorkQueue({
    name: 'work',
    log,
    handle: async (key) => {
      if (link.cut) return REQUEUE_MS * 5;
      const work = await hub.get<SimManifestWork>({ ...SIM_KINDS.work, ...splitCacheKey(key) });
      if (work === undefined) return evict(context, splitCacheKey(key).name, log);
      if (work.metadata.deletionTimestamp !== undefined) {
        applied.delete(key);
        return remove(context, work);
      }
      const { applyAgain, applyDelay } = context.settings.now;
      const version = `${work.metadata.uid}/${work.metadata.generation}/${JSON.stringify(work.metadata.labels ?? {})}`;
      const left = delays.remainingMs(`${key}/${version}`, applyDelay);
      if (left > 0) return left;
      const before = applied.get(key);
      if (before?.version === version && before.until > Date.now()) return before.until - Date.now();
      const allApplied = await apply(context, work);
      const [least, most] = applyAgain;
      const requeueMs = allApplied ? least + Math.random() * (most - least) : 1000;
      applied.set(key, { version, until: Date.now() + requeueMs });
      return requeueMs;
    },
  });
  const orphans = createSimCache<AppliedWork>({
    ...SIM_KINDS.appliedWork,
    kube: own,
    log,
    // This is how applied resources that no longer have a ManifestWork on the hub are found.
    onKey: (key) => queue.add(`${cluster}/${splitCacheKey(key).name}`),
  });
  return { run: (signal) => Promise.all([works.run(signal), orphans.run(signal), queue.run(signal)]) };
}

/** Applies all manifests and reports the outcome in the status. Returns whether all were applied. */
async function apply(context: SimAgentContext, work: SimManifestWork): Promise<boolean> {
  const { hub, own, cluster } = context;
  const { name, generation = 0, finalizers = [] } = work.metadata;
  const key = { ...SIM_KINDS.work, namespace: cluster, name };
  if (!finalizers.includes(FINALIZER)) {
    const metadata = {
      resourceVersion: work.metadata.resourceVersion,
      finalizers: [...finalizers, FINALIZER],
    };
    await hub.patch(key, { metadata }, { kind: 'merge' });
  }
  const manifests = work.spec?.workload?.manifests ?? [];
  await track(context, work, manifests);
  const outcomes: (string | undefined)[] = [];
  for (const manifest of manifests) outcomes.push(await applyOne(context, manifest));
  const failed = outcomes.filter((outcome) => outcome !== undefined);
  const allApplied = failed.length === 0;
  const state = (type: string, good: string, bad: string) => ({
    type,
    status: allApplied ? ('True' as const) : ('False' as const),
    reason: allApplied ? good : bad,
    message: allApplied ? '' : failed.join('; '),
    observedGeneration: generation,
  });
  const conditions = [
    state('Applied', 'AppliedManifestWorkComplete', 'AppliedManifestWorkFailed'),
    state('Available', 'ResourcesAvailable', 'ResourcesNotAvailable'),
  ].reduce(setSimCondition, work.status?.conditions ?? []);
  const resourceStatus = {
    manifests: manifests.map((manifest, ordinal) => ({
      resourceMeta: {
        ordinal,
        group: groupOf(manifest?.apiVersion),
        version: manifest?.apiVersion?.split('/').at(-1) ?? '',
        kind: manifest?.kind ?? '',
        resource: '',
        name: manifest?.metadata.name ?? '',
        namespace: manifest?.metadata.namespace ?? '',
      },
      conditions: ['Applied', 'Available'].reduce(
        (all, type) =>
          setSimCondition(all, {
            type,
            status: outcomes[ordinal] === undefined ? 'True' : 'False',
            reason: outcomes[ordinal] === undefined ? 'AppliedManifestComplete' : 'AppliedManifestFailed',
            message: outcomes[ordinal] ?? '',
          }),
        work.status?.resourceStatus?.manifests?.[ordinal]?.conditions ?? [],
      ),
    })),
  };
  const status = { conditions, resourceStatus };
  // As in OCM's agent, a resync that finds no change writes nothing.
  if (toSortedJson(status) !== toSortedJson(work.status))
    await hub.patch(key, { status }, { kind: 'merge', subresource: 'status' });
  // Only serves to detect that the cluster went down in the meantime.
  await own.raw({ method: 'GET', path: '/readyz/ping' }).catch(() => undefined);
  return allApplied;
}

const groupOf = (apiVersion = ''): string =>
  apiVersion.includes('/') ? (apiVersion.split('/')[0] ?? '') : '';

/** @returns the error message, or undefined on success */
async function applyOne(
  { own, settings }: SimAgentContext,
  manifest: KubeObject | null,
): Promise<string | undefined> {
  if (manifest?.apiVersion === undefined || manifest.kind === undefined) return 'a manifest has no kind';
  const { applyRefused } = settings.now;
  if (applyRefused !== '' && manifest.kind === SIM_KINDS.vrg.kind) return applyRefused;
  try {
    const key = objectKeyOf(manifest as TypedObject);
    const present = await own.get<TypedObject>(key);
    if (present === undefined) {
      await own.create(manifest, { fieldManager: 'work-agent' });
      return undefined;
    }
    const { metadata, status: _, ...content } = manifest;
    const merged: KubeMeta = {
      ...present.metadata,
      labels: { ...present.metadata.labels, ...metadata.labels },
      annotations: { ...present.metadata.annotations, ...metadata.annotations },
    };
    const next = { ...present, ...content, metadata: merged };
    if (toSortedJson(next) === toSortedJson(present)) return undefined;
    await own.replace(next, { fieldManager: 'work-agent' });
    return undefined;
  } catch (error) {
    if (error instanceof KubeError) return error.message;
    throw error;
  }
}

const objectKeyOf = ({ apiVersion, kind, metadata }: TypedObject): ObjectKey => ({
  apiVersion,
  kind,
  name: metadata.name,
  ...(metadata.namespace !== undefined && { namespace: metadata.namespace }),
});

const identityOf = ({ apiVersion, kind, namespace = '', name }: ObjectKey): string =>
  [groupOf(apiVersion), kind, namespace, name].join('/');

/** Deletes the resources that have left a ManifestWork, unless another ManifestWork has applied them too. */
async function prune({ own }: SimAgentContext, tracked: AppliedWork, kept: ObjectKey[]): Promise<void> {
  const keptIds = new Set(kept.map(identityOf));
  const dropped = (tracked.status?.appliedResources ?? []).filter((key) => !keptIds.has(identityOf(key)));
  if (dropped.length === 0) return;
  const shared = (await own.list<AppliedWork>(SIM_KINDS.appliedWork)).items
    .filter(({ metadata }) => metadata.name !== tracked.metadata.name)
    .flatMap(({ status }) => (status?.appliedResources ?? []).map(identityOf));
  for (const key of dropped)
    if (!shared.includes(identityOf(key)))
      await own.delete(key).catch((error: unknown) => {
        if (!isKindNotFound(error)) throw error;
      });
}

/** Records the resources before they are applied, and prunes those that were recorded before. */
async function track(
  context: SimAgentContext,
  { metadata: { name }, spec }: SimManifestWork,
  manifests: (KubeObject | null)[],
): Promise<void> {
  const { own } = context;
  const { propagationPolicy, selectivelyOrphans } = spec?.deleteOption ?? {};
  // The agent owns no object that a rule orphans.
  const isOrphaned = ({ kind = '', metadata }: KubeObject): boolean =>
    propagationPolicy === 'SelectivelyOrphan' &&
    (selectivelyOrphans?.orphaningRules ?? []).some(
      (rule) => rule.resource === `${kind.toLowerCase()}s` && rule.name === metadata.name,
    );
  const applied = manifests.flatMap((manifest) =>
    manifest?.apiVersion === undefined || manifest.kind === undefined ? [] : [manifest],
  );
  const resources = applied.flatMap((manifest) =>
    isOrphaned(manifest) ? [] : [objectKeyOf(manifest as TypedObject)],
  );
  const key = { ...SIM_KINDS.appliedWork, name };
  const present = await own.get<AppliedWork>(key);
  if (present === undefined)
    await own.create({ ...SIM_KINDS.appliedWork, metadata: { name }, spec: { manifestWorkName: name } });
  else if (spec?.deleteOption?.propagationPolicy !== 'Orphan')
    await prune(
      context,
      present,
      applied.map((manifest) => objectKeyOf(manifest as TypedObject)),
    );
  const status = { appliedResources: resources, evictionStartTime: null };
  if (
    toSortedJson(present?.status?.appliedResources) !== toSortedJson(resources) ||
    present?.status?.evictionStartTime !== undefined
  )
    await own.patch(key, { status }, { kind: 'merge', subresource: 'status' });
}

/** Deletes the applied resources, waits until they are gone and removes the ManifestWork's finalizer. */
async function remove(context: SimAgentContext, work: SimManifestWork): Promise<number | undefined> {
  const { hub, own, cluster } = context;
  const { name, finalizers = [], resourceVersion } = work.metadata;
  if (!finalizers.includes(FINALIZER)) return undefined;
  const isOrphan = work.spec?.deleteOption?.propagationPolicy === 'Orphan';
  if (!isOrphan && (await deleteApplied(context, name)) > 0) return REQUEUE_MS;
  await own.delete({ ...SIM_KINDS.appliedWork, name });
  const rest = finalizers.filter((finalizer) => finalizer !== FINALIZER);
  await hub.patch(
    { ...SIM_KINDS.work, namespace: cluster, name },
    { metadata: { resourceVersion, finalizers: rest } },
    { kind: 'merge' },
  );
  return undefined;
}

/** @returns the number of objects that still exist */
async function deleteApplied({ own }: SimAgentContext, name: string): Promise<number> {
  const tracked = await own.get<AppliedWork>({ ...SIM_KINDS.appliedWork, name });
  const left = await Promise.all(
    (tracked?.status?.appliedResources ?? []).map(async (key) => {
      const object = await own.get(key);
      if (object === undefined) return 0;
      if (object.metadata.deletionTimestamp === undefined) await own.delete(key);
      // A simulated cluster has no namespace controller, so a deleted Namespace stays Terminating.
      return key.kind === 'Namespace' || (await own.get(key)) === undefined ? 0 : 1;
    }),
  );
  return left.reduce<number>((sum, one) => sum + one, 0);
}

/** Deletes applied resources that no longer have a ManifestWork, after a grace period. */
async function evict(
  context: SimAgentContext,
  name: string,
  log: (line: string) => void,
): Promise<number | undefined> {
  const { own, settings } = context;
  const key = { ...SIM_KINDS.appliedWork, name };
  const tracked = await own.get<AppliedWork>(key);
  if (tracked === undefined) return undefined;
  const since = tracked.status?.evictionStartTime;
  if (since === undefined) {
    const status = { evictionStartTime: new Date().toISOString() };
    await own.patch(key, { status }, { kind: 'merge', subresource: 'status' });
    return settings.now.evictAfter;
  }
  const left = Date.parse(since) + settings.now.evictAfter - Date.now();
  if (left > 0) return left;
  log(`evicting the resources that ${name} applied`);
  if ((await deleteApplied(context, name)) > 0) return REQUEUE_MS;
  await own.delete(key);
  return undefined;
}
