/** Finds what the deletion of a Namespace or a CRD would take from others. It only reads. */
import { LABELS } from '../../../../../api/core/group.js';
import { isObject } from '../../../../../api/core/json.js';
import { formatTruncatedList } from '../../../../../api/core/text.js';
import { hasContents, isCrd, isNamespace } from '../../../../../api/plan/undo/contents.js';
import type { RecordedContents } from '../../../../../api/plan/undo/contents.js';
import type { KubeClient } from '../../../../../kube/client.js';
import { isForbidden, isKindNotFound } from '../../../../../kube/error.js';
import { describeKey } from '../../../../../kube/object.js';
import type { KubeObject, ObjectKey } from '../../../../../kube/object.js';
import { listPages } from '../../../../../kube/pages.js';
import { getObjectIfServed } from '../../../objects/objects.js';
import { jobEndOf } from '../../job/job-state.js';

type ObjectType = Pick<ObjectKey, 'apiVersion' | 'kind'>;

const NAMESPACE_CONTENTS: readonly ObjectType[] = [
  ...['PersistentVolumeClaim', 'Pod'].map((kind) => ({ apiVersion: 'v1', kind })),
  ...['Deployment', 'StatefulSet', 'DaemonSet', 'ReplicaSet'].map((kind) => ({
    apiVersion: 'apps/v1',
    kind,
  })),
  ...['CronJob', 'Job'].map((kind) => ({ apiVersion: 'batch/v1', kind })),
];

/** The kinds to list before an object is deleted: a Namespace's claims and workloads, or a CRD's instances. */
export function listContainedTypes(object: KubeObject): readonly ObjectType[] {
  if (isNamespace(object)) return NAMESPACE_CONTENTS;
  const { spec } = object;
  if (!isCrd(object) || !isObject(spec) || !isObject(spec.names) || !Array.isArray(spec.versions)) return [];
  const version = spec.versions.filter(isObject).find(({ served }) => served === true)?.name;
  const apiVersion = `${String(spec.group)}/${String(version)}`;
  return version === undefined ? [] : [{ apiVersion, kind: String(spec.names.kind) }];
}

export interface DeletionCheck {
  kube: KubeClient;
  signal: AbortSignal;
  /** The UIDs that label the objects of the run being undone, and of its revert. */
  ownUids: readonly string[];
  /** Without Drover's records, only the object's own mark shows that another run has written it. */
  recorded?: RecordedContents | undefined;
  /** The action has a `target`. Records miss a run that reaches that cluster through another Secret. */
  isRemote?: boolean;
}

export interface DeletionLosses {
  /** Such as `PersistentVolumeClaim shop/orders`. */
  lost: string[];
  /** The kinds that could not be listed, so an empty `lost` is no proof for them. */
  unlisted: string[];
}

/**
 * @param object the live object. For a kind other than Namespace or CRD, the result is empty and nothing is read.
 * @throws KubeError if a read fails for another cause than a missing permission
 */
export async function findDeletionLosses(object: KubeObject, check: DeletionCheck): Promise<DeletionLosses> {
  if (!hasContents(object)) return { lost: [], unlisted: [] };
  const namespace = isNamespace(object) ? object.metadata.name : undefined;
  const contents: KubeObject[] = [];
  const unlisted: string[] = [];
  for (const type of listContainedTypes(object)) {
    try {
      for await (const { items } of listPages<KubeObject>(check.kube, type, {
        namespace,
        signal: check.signal,
      }))
        contents.push(...items.map(({ metadata, status }) => ({ ...type, metadata, status })));
    } catch (error) {
      if (isForbidden(error)) unlisted.push(type.kind);
      else if (!isKindNotFound(error)) throw error;
    }
  }
  const recorded = await listRecordedLosses(object, check);
  const listedKinds = listContainedTypes(object).filter(({ kind }) => !unlisted.includes(kind));
  const foreign = (await listForeignObjects(contents, listedKinds, check)).map(({ kind = '', metadata }) =>
    describeKey({ kind, ...metadata }),
  );
  return {
    lost: [...new Map([...foreign.map((name) => [name, name] as const), ...recorded]).values()],
    unlisted,
  };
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
    if (object.metadata.ownerReferences?.some(({ uid }) => listed.has(uid)) === true) continue;
    if (await isKeptForOthers(object, listedKinds, check)) foreign.push(object);
  }
  return foreign;
}

function isInUse(object: KubeObject): boolean {
  const { kind, metadata, status } = object;
  if (metadata.deletionTimestamp !== undefined) return false;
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
  { metadata }: KubeObject,
  listedKinds: readonly ObjectType[],
  check: DeletionCheck,
): Promise<boolean> {
  const { namespace, ownerReferences = [] } = metadata;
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

const readIfAllowed = (
  key: ObjectKey,
  { kube, signal }: DeletionCheck,
): Promise<KubeObject | 'forbidden' | undefined> =>
  getObjectIfServed(kube, key, signal).catch((error: unknown) => {
    if (isForbidden(error)) return 'forbidden' as const;
    throw error;
  });

const NAMED_LOSSES = 5;

/** Explains why an undo leaves an object, with the command that deletes it. */
export const describeDeletionLosses = (key: ObjectKey, lost: readonly string[]): string =>
  `${describeKey(key)} was not deleted, because that would also delete ${formatTruncatedList(lost, NAMED_LOSSES)}; to delete it anyway, run "kubectl delete ${key.kind.toLowerCase()} ${key.name}"`;
