/** Creates a deleted object again, and finds what did not come back with it (S3.68). */
import { FIELD_MANAGER, LABELS } from '../../../../../api/core/group.js';
import { isObject } from '../../../../../api/core/json.js';
import { hasContents, isCrd } from '../../../../../api/plan/undo/contents.js';
import { isAlreadyExists, isForbidden, isKindNotFound } from '../../../../../kube/error.js';
import { describeKey } from '../../../../../kube/object.js';
import type { KubeObject } from '../../../../../kube/object.js';
import { undoneUid } from '../../../../../workflows/plan/contract.js';
import type { Attempt } from '../../../attempt/handler.js';
import { withoutMarks } from '../../../objects/marks.js';
import { timeLeftToWait } from '../../../objects/object-wait.js';
import {
  findServedVersion,
  getObjectIfServed,
  isDeepSubset,
  withoutServerFields,
} from '../../../objects/objects.js';
import { watchObjectsUntil } from '../../../objects/observe.js';
import type { PriorDocument } from '../../../objects/prior.js';
import { findRecreatingController, findRenamingController } from '../recreated.js';
import { listOtherOwners } from '../losses/claims.js';
import type { UndoEffect } from '../undo-conflict.js';
import type { RecordedObject } from '../written-fields.js';

type OwnerReference = NonNullable<KubeObject['metadata']['ownerReferences']>[number];

/** Without its owner, nothing would ever stop one of these. */
const WORKLOADS = new Set(['Pod', 'Job', 'CronJob', 'ReplicaSet', 'Deployment', 'StatefulSet', 'DaemonSet']);

export async function recreateObject(prior: RecordedObject, attempt: Attempt): Promise<UndoEffect> {
  const shown = describeKey(prior.key);
  const controller = findRenamingController(prior.object);
  if (controller !== undefined)
    return {
      kind: 'already',
      message: `${shown} is not created again, because ${controller} replaces its pods`,
    };
  const { present, missing } = await findCurrentOwners(prior.object, attempt);
  if (missing.length > 0 && present.length === 0 && WORKLOADS.has(prior.key.kind)) {
    const message = `${shown} is not created again, because its owner ${describeOwners(missing)} does not exist`;
    return { kind: 'skipped', reason: 'PartlyRestored', message };
  }
  const body = toRecreatableObject(prior.object);
  if (body.metadata.ownerReferences !== undefined) body.metadata.ownerReferences = present;
  attempt.beforeEffect();
  try {
    await createThroughServedVersion(body, prior, attempt);
  } catch (error) {
    if (!isAlreadyExists(error)) throw error;
    return (
      acceptRecreated(prior, await getObjectIfServed(attempt.kube, prior.key, attempt.signal)) ?? {
        kind: 'retry',
        reason: 'Conflict',
        message: `${shown} was created by another client while the undo was recreating it`,
      }
    );
  }
  return { kind: 'undone', message: `${shown} created again` };
}

async function createThroughServedVersion(
  body: KubeObject,
  { key }: RecordedObject,
  { kube, signal }: Attempt,
): Promise<void> {
  const options = { fieldManager: FIELD_MANAGER, signal };
  try {
    await kube.create(body, options);
  } catch (error) {
    const apiVersion = isKindNotFound(error) ? await findServedVersion(kube, key, signal) : undefined;
    if (apiVersion === undefined) throw error;
    // Another version may lack a recorded field, which must not be dropped silently.
    await kube.create({ ...body, apiVersion }, { ...options, fieldValidation: 'Strict' });
  }
}

/** The garbage collector deletes an object whose references have the UIDs of former owners. */
async function findCurrentOwners(
  object: KubeObject,
  { kube, signal }: Attempt,
): Promise<Record<'present' | 'missing', OwnerReference[]>> {
  const [present, missing]: [OwnerReference[], OwnerReference[]] = [[], []];
  const { namespace } = object.metadata;
  for (const reference of listOtherOwners(object)) {
    const { apiVersion, kind, name } = reference;
    try {
      const owner = await getObjectIfServed(kube, { apiVersion, kind, name, namespace }, signal);
      const uid = owner?.metadata.deletionTimestamp === undefined ? owner?.metadata.uid : undefined;
      if (uid === undefined) missing.push(reference);
      else present.push({ ...reference, uid });
    } catch (error) {
      // The run cannot have deleted an owner that it may not read.
      if (!isForbidden(error)) throw error;
      present.push(reference);
    }
  }
  return { present, missing };
}

const describeOwners = (owners: readonly OwnerReference[]): string =>
  owners.map(({ kind, name }) => `${kind} ${name}`).join(', ');

/** Orders recorded objects so that each comes before its owners, because an undo goes through them in reverse. */
export function withOwnersLast(documents: readonly PriorDocument[]): PriorDocument[] {
  const ordered = new Set<PriorDocument>();
  const byUid = new Map(documents.map((document) => [document.object?.metadata.uid, document]));
  const visited = new Set<PriorDocument>();
  const visit = (document: PriorDocument | undefined): void => {
    if (document === undefined || visited.has(document)) return;
    visited.add(document);
    if (document.operation === 'Delete')
      for (const { uid } of document.object?.metadata.ownerReferences ?? []) visit(byUid.get(uid));
    ordered.add(document);
  };
  for (const document of documents.toReversed()) visit(document);
  return [...ordered].reverse();
}

/** A controller's copy differs from the original in assigned values, such as a pod's node, but replaces it. */
export function acceptRecreated(
  prior: RecordedObject,
  current: KubeObject | undefined,
): UndoEffect | undefined {
  const controller = current && findRecreatingController(prior, current);
  if (controller === undefined) return undefined;
  return { kind: 'already', message: `${describeKey(prior.key)} has been recreated by ${controller}` };
}

/** Whether an object has the content with which {@link recreateObject} creates it. */
export function hasRecordedContent({ object }: RecordedObject, current: KubeObject): boolean {
  const { apiVersion: _, metadata, ...rest } = withoutMarks(toRecreatableObject(object));
  const { ownerReferences: _owners, ...kept } = metadata;
  const spec =
    object.kind === 'Service' && isObject(rest.spec) ? { spec: withoutAllocations(rest.spec) } : {};
  return isDeepSubset({ ...rest, ...spec, metadata: kept }, current);
}

/** The server allocates these again when a Service is recreated. */
function withoutAllocations(spec: Record<string, unknown>): Record<string, unknown> {
  const { clusterIP, clusterIPs: _ips, healthCheckNodePort: _port, ports, ...rest } = spec;
  return {
    ...rest,
    ...(clusterIP === 'None' && { clusterIP }),
    ...(Array.isArray(ports) && { ports: ports.filter(isObject).map(({ nodePort: _, ...port }) => port) }),
  };
}

/** Strips an object so that it can be created again. */
export function toRecreatableObject(object: KubeObject): KubeObject {
  const body = withoutServerFields(object);
  const { kind, spec, metadata } = body;
  if (!isObject(spec)) return body;
  if (kind === 'Job' && spec.manualSelector !== true) return { ...body, spec: withoutJobSelector(spec) };
  if (kind === 'PersistentVolume' && isObject(spec.claimRef)) {
    // With the UID of a deleted claim, the volume would be Released, and then reclaimed.
    const { uid: _uid, resourceVersion: _version, ...claimRef } = spec.claimRef;
    return { ...body, spec: { ...spec, claimRef } };
  }
  if (kind !== 'PersistentVolumeClaim' || metadata.annotations === undefined) return body;
  // A claim that says that it is bound, to a volume that refers to another UID, is Lost for good.
  const { annotations, ...rest } = metadata;
  const kept = Object.entries(annotations).filter(([name]) => !name.startsWith('pv.kubernetes.io/'));
  return { ...body, metadata: kept.length === 0 ? rest : { ...rest, annotations: Object.fromEntries(kept) } };
}

/** The selector and these labels are generated for each Job and refer to the old UID. */
function withoutJobSelector({ selector: _, ...spec }: Record<string, unknown>): Record<string, unknown> {
  const template = isObject(spec.template) ? spec.template : {};
  const metadata = isObject(template.metadata) ? template.metadata : {};
  const labels = Object.fromEntries(
    Object.entries(isObject(metadata.labels) ? metadata.labels : {}).filter(
      ([label]) => !/(^|\/)(controller-uid|job-name)$/.test(label),
    ),
  );
  return { ...spec, template: { ...template, metadata: { ...metadata, labels } } };
}

/**
 * Reads a deleted object that exists again, and names what it lacks. It does not matter which attempt created it.
 *
 * @returns undefined if it is whole
 */
export async function findMissingPart(prior: RecordedObject, attempt: Attempt): Promise<string | undefined> {
  const { key, object } = prior;
  const wasBound = key.kind === 'PersistentVolumeClaim' && phaseOf(object) === 'Bound';
  const hadContents = hasContents(key) && !isCreatedByRun(prior, attempt);
  const { uid } = object.metadata;
  const ownerReferences = listOtherOwners(object);
  if (prior.operation !== 'Delete' || (!wasBound && !hadContents && ownerReferences.length === 0))
    return undefined;
  const current = await getObjectIfServed(attempt.kube, key, attempt.signal);
  if (current === undefined || current.metadata.uid === uid) return undefined;
  const shown = describeKey(key);
  if (hadContents)
    return `${shown} exists again, but its ${isCrd(key) ? 'instances' : 'contents'} are not restored; restore them from a backup`;
  if (wasBound && !(await waitUntilBound(prior, attempt))) {
    const volume = isObject(object.spec) ? String(object.spec.volumeName) : '';
    return `${shown} exists again, but is not bound; if PersistentVolume ${volume} is Released, run "kubectl patch pv ${volume} --type json -p '[{"op":"remove","path":"/spec/claimRef/uid"}]'"`;
  }
  const now = current.metadata.ownerReferences ?? [];
  const lost = ownerReferences.filter(
    (was) => !now.some(({ kind, name }) => kind === was.kind && name === was.name),
  );
  return lost.length === 0
    ? undefined
    : `${shown} exists again, but without its owner ${describeOwners(lost)}; if that is created again, add the owner reference`;
}

/** What the run both created and deleted had no contents before the run. */
const isCreatedByRun = ({ object, owners }: RecordedObject, { task }: Attempt): boolean =>
  object.metadata.labels?.[LABELS.execution] === undoneUid(task.run) &&
  owners?.every(({ manager }) => manager?.split('/', 1)[0] === FIELD_MANAGER) === true;

/** The volume controller retries a pending claim every 15 seconds. */
const BIND_WAIT_MS = 20_000;

async function waitUntilBound({ key }: RecordedObject, attempt: Attempt): Promise<boolean> {
  const isBound = await watchObjectsUntil(
    attempt.kube,
    { claims: key },
    ({ claims }) => claims.some((claim) => phaseOf(claim) === 'Bound') || undefined,
    { signal: attempt.signal, timeoutMs: Math.min(BIND_WAIT_MS, timeLeftToWait(attempt) / 2) },
  );
  return isBound === true;
}

const phaseOf = ({ status }: KubeObject): unknown => (isObject(status) ? status.phase : undefined);
