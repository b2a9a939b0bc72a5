/** Finds what the deletion of a Namespace or a CRD would take from others. It only reads. */
import { LABELS } from '../../../../../api/core/group.js';
import { isObject } from '../../../../../api/core/json.js';
import { isCrd, isNamespace } from '../../../../../api/plan/undo/contents.js';
import type { RecordedContents } from '../../../../../api/plan/undo/contents.js';
import { isForbidden, isKindNotFound, KubeError } from '../../../../../kube/error.js';
import { describeKey } from '../../../../../kube/object.js';
import type { KubeObject, ObjectKey } from '../../../../../kube/object.js';
import { listPages } from '../../../../../kube/pages.js';
import { forEachWithLimit } from '../../../../../runtime/concurrency.js';
import { jobEndOf } from '../../job/job-state.js';
import { isBound, isClaim, listOtherOwners, readIfAllowed, type Reader } from './claims.js';

type ObjectType = Pick<ObjectKey, 'apiVersion' | 'kind'>;

const NAMESPACE_CONTENTS: readonly ObjectType[] = [
  ...['PersistentVolumeClaim', 'Pod'].map((kind) => ({ apiVersion: 'v1', kind })),
  ...['Deployment', 'StatefulSet', 'DaemonSet', 'ReplicaSet'].map((kind) => ({
    apiVersion: 'apps/v1',
    kind,
  })),
  ...['CronJob', 'Job'].map((kind) => ({ apiVersion: 'batch/v1', kind })),
];

/** The kinds in an object that a generated role may list: a Namespace's claims and workloads, or a CRD's instances. */
export function listContainedTypes(object: KubeObject): readonly ObjectType[] {
  if (isNamespace(object)) return NAMESPACE_CONTENTS;
  const { spec } = object;
  if (!isCrd(object) || !isObject(spec) || !isObject(spec.names) || !Array.isArray(spec.versions)) return [];
  const version = spec.versions.filter(isObject).find(({ served }) => served === true)?.name;
  const apiVersion = `${String(spec.group)}/${String(version)}`;
  return version === undefined ? [] : [{ apiVersion, kind: String(spec.names.kind) }];
}

export interface RunRecords {
  /** The UIDs that label the objects of the run being undone, and of its revert. */
  ownUids: readonly string[];
  /** Without Drover's records, only the object's own mark shows that another run has written it. */
  recorded?: RecordedContents | undefined;
  /** The action has a `target`. Records miss a run that reaches that cluster through another Secret. */
  isRemote?: boolean;
}

type DeletionCheck = Reader & RunRecords;

export interface Contents {
  /** Such as `Secret shop/orders`. Bound claims are left to the search for claims. */
  foreign: string[];
  /** The objects that the run has written. */
  own: KubeObject[];
  /** What could not be listed, so an empty `foreign` is no proof for it. */
  unlisted: string[];
}

const CONCURRENCY = 8;

/** Kubernetes and its add-ons keep these up to date, and nothing is lost with them. */
const DERIVED_KINDS = new Set(['Event', 'Lease', 'Endpoints', 'EndpointSlice']);
const IN_EVERY_NAMESPACE = new Set([
  'ServiceAccount/default',
  'ConfigMap/kube-root-ca.crt',
  'ConfigMap/istio-ca-root-cert',
  'ConfigMap/openshift-service-ca.crt',
]);

/**
 * @param object a live Namespace or CRD
 * @throws KubeError if a read fails for another cause than a missing permission
 */
export async function findForeignContents(object: KubeObject, check: DeletionCheck): Promise<Contents> {
  const { kube, signal } = check;
  const namespace = isNamespace(object) ? object.metadata.name : undefined;
  const unlisted: string[] = [];
  const types =
    namespace === undefined ? listContainedTypes(object) : await discoverNamespacedTypes(check, unlisted);
  const contents: KubeObject[] = [];
  const listedKinds: ObjectType[] = [];
  await forEachWithLimit(types, CONCURRENCY, async (type) => {
    try {
      for await (const { items } of listPages<KubeObject>(kube, type, { namespace, signal }))
        contents.push(...items.map(({ metadata, status }) => ({ ...type, metadata, status })));
      listedKinds.push(type);
    } catch (error) {
      if (isForbidden(error)) unlisted.push(type.kind);
      else if (!isKindNotFound(error)) throw error;
    }
  });
  const recorded = await listRecordedLosses(object, check);
  const foreign = (await listForeignObjects(contents, listedKinds, check))
    .filter((one) => !(isClaim(one) && isBound(one)))
    .map(({ kind = '', metadata }) => describeKey({ kind, ...metadata }))
    .sort();
  return {
    foreign: [...new Map([...foreign.map((name) => [name, name] as const), ...recorded]).values()],
    own: contents.filter((one) => isInUse(one) && isOwn(one, check) && !(isClaim(one) && isBound(one))),
    unlisted: unlisted.sort(),
  };
}

interface Discovery {
  groups?: { versions: { groupVersion: string }[] }[];
  resources?: { name: string; kind: string; namespaced: boolean; verbs: string[] }[];
}

/** @param unlisted receives the API groups that do not answer */
async function discoverNamespacedTypes({ kube, signal }: Reader, unlisted: string[]): Promise<ObjectType[]> {
  const read = (path: string): Promise<Discovery> => kube.raw<Discovery>({ method: 'GET', path, signal });
  const { groups = [] } = await read('/apis');
  // The preferred version of a group need not serve all of its kinds.
  const versions = [['v1'], ...groups.map((group) => group.versions.map((one) => one.groupVersion))];
  const types: ObjectType[] = [];
  await forEachWithLimit(versions, CONCURRENCY, async (ofGroup) => {
    const known = new Set(DERIVED_KINDS);
    for (const apiVersion of ofGroup) {
      const path = apiVersion === 'v1' ? '/api/v1' : `/apis/${apiVersion}`;
      const { resources = [] } = await read(path).catch((error: unknown): Discovery => {
        if (!(error instanceof KubeError) || error.code === 0) throw error;
        if (error.code !== 404) unlisted.push(apiVersion);
        return {};
      });
      for (const { name, kind, namespaced, verbs } of resources) {
        const isStored = !name.includes('/') && verbs.includes('list') && verbs.includes('delete');
        if (!namespaced || !isStored || known.has(kind)) continue;
        known.add(kind);
        types.push({ apiVersion, kind });
      }
    }
  });
  return types;
}

async function listForeignObjects(
  contents: readonly KubeObject[],
  listedKinds: readonly ObjectType[],
  check: DeletionCheck,
): Promise<KubeObject[]> {
  const listed = new Set(contents.map(({ metadata }) => metadata.uid));
  const foreign: KubeObject[] = [];
  for (const object of contents.filter((one) => isInUse(one) && !isOwn(one, check))) {
    // An owner that is in the list answers for its dependents.
    if (listOtherOwners(object).some(({ uid }) => listed.has(uid))) continue;
    if (await isKeptForOthers(object, listedKinds, check)) foreign.push(object);
  }
  return foreign;
}

function isInUse(object: KubeObject): boolean {
  const { kind, metadata, status } = object;
  if (metadata.deletionTimestamp !== undefined || IN_EVERY_NAMESPACE.has(`${kind}/${metadata.name}`))
    return false;
  if (kind === 'Job') return jobEndOf(object) === undefined;
  return kind !== 'Pod' || !isObject(status) || (status.phase !== 'Succeeded' && status.phase !== 'Failed');
}

/** The claims that a StatefulSet creates have neither an owner nor a mark, but they are named after it. */
function isOwn({ kind, metadata }: KubeObject, { ownUids, recorded }: DeletionCheck): boolean {
  if (ownUids.includes(metadata.labels?.[LABELS.execution] ?? '')) return true;
  const stem = kind === 'PersistentVolumeClaim' ? /^(.+)-\d+$/.exec(metadata.name)?.[1] : undefined;
  return (recorded?.ownStatefulSets ?? []).some(
    ({ namespace, name }) => namespace === metadata.namespace && stem?.endsWith(`-${name}`) === true,
  );
}

/** False for what the garbage collector is about to delete, such as the pods of a workload that the undo has deleted. */
async function isKeptForOthers(
  object: KubeObject,
  listedKinds: readonly ObjectType[],
  check: DeletionCheck,
): Promise<boolean> {
  const { namespace } = object.metadata;
  const ownerReferences = listOtherOwners(object);
  for (const { apiVersion, kind, name, uid } of ownerReferences) {
    // The list lacks this owner, and the account may not be allowed to get it.
    if (listedKinds.some((type) => type.apiVersion === apiVersion && type.kind === kind)) continue;
    const owner = await readIfAllowed({ apiVersion, kind, name, namespace }, check);
    if (owner === 'forbidden') return true;
    if (owner?.metadata.uid === uid && isInUse(owner) && !isOwn(owner, check)) return true;
  }
  return ownerReferences.length === 0;
}

/** @returns each object's name and its description */
async function listRecordedLosses(object: KubeObject, check: DeletionCheck): Promise<[string, string][]> {
  const { recorded, ownUids, isRemote } = check;
  const writer = object.metadata.labels?.[LABELS.execution];
  const losses: [string, string][] = [];
  for (const { key, execution } of (recorded?.writes ?? []).filter((write) =>
    isDeletedWith(write.key, object),
  )) {
    if ((await readIfAllowed(key, check)) === undefined) continue;
    const by = execution === undefined ? 'an execution in another namespace' : `execution "${execution}"`;
    losses.push([describeKey(key), `${describeKey(key)} (written by ${by})`]);
  }
  const trustsRecords = recorded !== undefined && isRemote !== true;
  if (losses.length > 0 || trustsRecords || writer === undefined || ownUids.includes(writer)) return losses;
  return [[writer, `what the execution with UID ${writer} has written`]];
}

function isDeletedWith({ apiVersion, kind, namespace, name }: ObjectKey, object: KubeObject): boolean {
  const { metadata, spec } = object;
  if (kind === object.kind && name === metadata.name) return true;
  if (isNamespace(object)) return namespace === metadata.name;
  return (
    isObject(spec) &&
    isObject(spec.names) &&
    kind === spec.names.kind &&
    apiVersion.startsWith(`${String(spec.group)}/`)
  );
}
