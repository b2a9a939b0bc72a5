/** The work agent: applies ManifestWorks to its cluster (open-cluster-management.io/ocm, pkg/work/spoke). */
import type { KubeMeta, KubeObject, ObjectKey, TypedObject } from '../../kube/object.js';
import { KubeError } from '../../kube/error.js';
import { Delays, type Agent, type Surroundings } from './agent.js';
import { createCache, partsOf } from './cache.js';
import { canonical } from './canonical.js';
import { KINDS, setCondition, type ManifestWork } from './kinds.js';
import { createQueue } from './queue.js';

const FINALIZER = 'cluster.open-cluster-management.io/manifest-work-cleanup';
const LOOK_MS = 100;

/** The record, kept on the managed cluster, of what a ManifestWork applied. */
interface AppliedWork extends KubeObject {
  spec: { manifestWorkName: string };
  status?: { appliedResources?: ObjectKey[]; evictionStartTime?: string };
}

export function createWorkAgent(at: Surroundings): Agent {
  const { cluster, hub, own, link, log } = at;
  const delays = new Delays();
  /** By ManifestWork: the version that was last applied, and when to apply it again even if it is unchanged. */
  const applied = new Map<string, { version: string; until: number }>();
  const works = createCache<ManifestWork>({
    ...KINDS.work,
    kube: hub,
    namespace: cluster,
    link,
    log,
    onKey: (key) => queue.add(key),
  });
  const queue = createQueue({
    name: 'work',
    log,
    handle: async (key) => {
      if (link.cut) return LOOK_MS * 5;
      const work = await hub.get<ManifestWork>({ ...KINDS.work, ...partsOf(key) });
      if (work === undefined) return evict(at, partsOf(key).name, log);
      if (work.metadata.deletionTimestamp !== undefined) {
        applied.delete(key);
        return remove(at, work);
      }
      const { applyAgain, applyDelay } = at.knobs.now;
      const version = `${work.metadata.uid}/${work.metadata.generation}/${JSON.stringify(work.metadata.labels ?? {})}`;
      const left = delays.left(`${key}/${version}`, applyDelay);
      if (left > 0) return left;
      const before = applied.get(key);
      if (before?.version === version && before.until > Date.now()) return before.until - Date.now();
      const isWhole = await apply(at, work);
      const [least, most] = applyAgain;
      const again = isWhole ? least + Math.random() * (most - least) : 1000;
      applied.set(key, { version, until: Date.now() + again });
      return again;
    },
  });
  const orphans = createCache<AppliedWork>({
    ...KINDS.appliedWork,
    kube: own,
    log,
    // This is how applied resources that no longer have a ManifestWork on the hub are found.
    onKey: (key) => queue.add(`${cluster}/${partsOf(key).name}`),
  });
  return { run: (signal) => Promise.all([works.run(signal), orphans.run(signal), queue.run(signal)]) };
}

/** Applies all manifests and reports the outcome in the status. Returns whether all were applied. */
async function apply(at: Surroundings, work: ManifestWork): Promise<boolean> {
  const { hub, own, cluster } = at;
  const { name, generation = 0, finalizers = [] } = work.metadata;
  const key = { ...KINDS.work, namespace: cluster, name };
  if (!finalizers.includes(FINALIZER)) {
    const metadata = {
      resourceVersion: work.metadata.resourceVersion,
      finalizers: [...finalizers, FINALIZER],
    };
    await hub.patch(key, { metadata }, { kind: 'merge' });
  }
  const manifests = work.spec?.workload?.manifests ?? [];
  await track(at, name, manifests);
  const outcomes: (string | undefined)[] = [];
  for (const manifest of manifests) outcomes.push(await applyOne(at, manifest));
  const failed = outcomes.filter((outcome) => outcome !== undefined);
  const isWhole = failed.length === 0;
  const state = (type: string, good: string, bad: string) => ({
    type,
    status: isWhole ? ('True' as const) : ('False' as const),
    reason: isWhole ? good : bad,
    message: isWhole ? '' : failed.join('; '),
    observedGeneration: generation,
  });
  const conditions = [
    state('Applied', 'AppliedManifestWorkComplete', 'AppliedManifestWorkFailed'),
    state('Available', 'ResourcesAvailable', 'ResourcesNotAvailable'),
  ].reduce(setCondition, work.status?.conditions ?? []);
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
          setCondition(all, {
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
  if (canonical(status) !== canonical(work.status))
    await hub.patch(key, { status }, { kind: 'merge', subresource: 'status' });
  // Only serves to detect that the cluster went down in the meantime.
  await own.raw({ method: 'GET', path: '/readyz/ping' }).catch(() => undefined);
  return isWhole;
}

const groupOf = (apiVersion = ''): string =>
  apiVersion.includes('/') ? (apiVersion.split('/')[0] ?? '') : '';

/** @returns the error message, or undefined on success */
async function applyOne(
  { own, knobs }: Surroundings,
  manifest: KubeObject | null,
): Promise<string | undefined> {
  if (manifest?.apiVersion === undefined || manifest.kind === undefined) return 'a manifest has no kind';
  const { applyRefused } = knobs.now;
  if (applyRefused !== '' && manifest.kind === KINDS.vrg.kind) return applyRefused;
  try {
    const key = keyIn(manifest as TypedObject);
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
    if (canonical(next) === canonical(present)) return undefined;
    await own.replace(next, { fieldManager: 'work-agent' });
    return undefined;
  } catch (error) {
    if (error instanceof KubeError) return error.message;
    throw error;
  }
}

const keyIn = ({ apiVersion, kind, metadata }: TypedObject): ObjectKey => ({
  apiVersion,
  kind,
  name: metadata.name,
  ...(metadata.namespace !== undefined && { namespace: metadata.namespace }),
});

/** Records the resources before they are applied. */
async function track({ own }: Surroundings, name: string, manifests: (KubeObject | null)[]): Promise<void> {
  const resources = manifests.flatMap((manifest) =>
    manifest?.apiVersion === undefined || manifest.kind === undefined ? [] : [keyIn(manifest as TypedObject)],
  );
  const key = { ...KINDS.appliedWork, name };
  const present = await own.get<AppliedWork>(key);
  if (present === undefined)
    await own.create({ ...KINDS.appliedWork, metadata: { name }, spec: { manifestWorkName: name } });
  const status = { appliedResources: resources, evictionStartTime: null };
  if (
    canonical(present?.status?.appliedResources) !== canonical(resources) ||
    present?.status?.evictionStartTime !== undefined
  )
    await own.patch(key, { status }, { kind: 'merge', subresource: 'status' });
}

/** Deletes the applied resources, waits until they are gone and removes the ManifestWork's finalizer. */
async function remove(at: Surroundings, work: ManifestWork): Promise<number | undefined> {
  const { hub, own, cluster } = at;
  const { name, finalizers = [], resourceVersion } = work.metadata;
  if (!finalizers.includes(FINALIZER)) return undefined;
  const isOrphan = work.spec?.deleteOption?.propagationPolicy === 'Orphan';
  if (!isOrphan && (await deleteApplied(at, name)) > 0) return LOOK_MS;
  await own.delete({ ...KINDS.appliedWork, name });
  const rest = finalizers.filter((finalizer) => finalizer !== FINALIZER);
  await hub.patch(
    { ...KINDS.work, namespace: cluster, name },
    { metadata: { resourceVersion, finalizers: rest } },
    { kind: 'merge' },
  );
  return undefined;
}

/** @returns the number of objects that still exist */
async function deleteApplied({ own }: Surroundings, name: string): Promise<number> {
  const tracked = await own.get<AppliedWork>({ ...KINDS.appliedWork, name });
  const left = await Promise.all(
    (tracked?.status?.appliedResources ?? []).map(async (key) => {
      const object = await own.get(key);
      if (object === undefined) return 0;
      if (object.metadata.deletionTimestamp === undefined) await own.delete(key);
      return (await own.get(key)) === undefined ? 0 : 1;
    }),
  );
  return left.reduce<number>((sum, one) => sum + one, 0);
}

/** Deletes applied resources that no longer have a ManifestWork, after a grace period. */
async function evict(
  at: Surroundings,
  name: string,
  log: (line: string) => void,
): Promise<number | undefined> {
  const { own, knobs } = at;
  const key = { ...KINDS.appliedWork, name };
  const tracked = await own.get<AppliedWork>(key);
  if (tracked === undefined) return undefined;
  const since = tracked.status?.evictionStartTime;
  if (since === undefined) {
    const status = { evictionStartTime: new Date().toISOString() };
    await own.patch(key, { status }, { kind: 'merge', subresource: 'status' });
    return knobs.now.evictAfter;
  }
  const left = Date.parse(since) + knobs.now.evictAfter - Date.now();
  if (left > 0) return left;
  log(`evicting the resources that ${name} applied`);
  if ((await deleteApplied(at, name)) > 0) return LOOK_MS;
  await own.delete(key);
  return undefined;
}
