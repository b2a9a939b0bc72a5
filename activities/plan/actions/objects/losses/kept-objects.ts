/** Decides what the next run does with an object that an undo has kept (S3.9). */
import { ANNOTATIONS } from '../../../../../api/core/group.js';
import { isObject } from '../../../../../api/core/json.js';
import type { Refusal } from '../../../../../api/core/refusal.js';
import { hasContents } from '../../../../../api/plan/undo/contents.js';
import { keyOf } from '../../../../../kube/client.js';
import { describeKey, type KubeObject } from '../../../../../kube/object.js';
import { undoneUid } from '../../../../../workflows/plan/contract.js';
import type { Attempt } from '../../../attempt/handler.js';
import type { ObjectTask } from '../../../objects/object-task.js';
import { matchesManifest } from '../../../objects/objects.js';
import { isLastWrittenByDrill } from '../drill-objects.js';
import { formatClaimRisk, onlyHoldsData } from './check.js';
import { isBound, isClaim } from './claims.js';
import { describeEdits } from './edits.js';
import { patchIfAllowed } from './retention.js';

/** The kinds whose whole content is in their manifest, and that an undo keeps only for an edit. */
export const isRewritable = (type: Pick<KubeObject, 'apiVersion' | 'kind'>): boolean =>
  onlyHoldsData(type) && !isClaim(type) && type.kind !== 'PersistentVolume';

/**
 * What a Create does with an object that an earlier run of this action created, and that an undo would keep. Either
 * way, the object then has the manifest's values.
 *
 * @returns undefined for any other object
 */
export function decideReuse(
  found: KubeObject,
  wanted: KubeObject,
  { manager, task }: Pick<Attempt, 'manager' | 'task'>,
): 'use' | 'rewrite' | undefined {
  const { managedFields = [], deletionTimestamp } = found.metadata;
  if (deletionTimestamp !== undefined || !managedFields.some((entry) => entry.manager === manager))
    return undefined;
  // A drill and a real run never share data.
  if (isLastWrittenByDrill(found) !== (task.run.fence !== undefined)) return undefined;
  const isKept =
    hasContents(found) || (onlyHoldsData(found) && (isBound(found) || describeEdits(found) !== undefined));
  if (!isKept || hasDataSource(found)) return undefined;
  if (matchesManifest(toComparable(wanted), found)) return 'use';
  return isRewritable(found) ? 'rewrite' : undefined;
}

export const describeRewrite = (found: KubeObject): string =>
  `left from an earlier run, and ${describeEdits(found)}; the manifest's values replace those of the same fields`;

const hasDataSource = (object: KubeObject): boolean =>
  isClaim(object) && isObject(object.spec) && isObject(object.spec.dataSourceRef ?? object.spec.dataSource);

/** An Apply cannot tell such a claim from the one that a failed attempt has just restored, so the undo marks it. */
export async function markIfStale(kept: KubeObject, attempt: Attempt): Promise<void> {
  if (!hasDataSource(kept)) return;
  const { kube, signal, task } = attempt;
  const metadata = { uid: kept.metadata.uid, annotations: { [ANNOTATIONS.keptByUndo]: undoneUid(task.run) } };
  await patchIfAllowed(kept, { metadata }, { kube, signal, beforeEffect: () => attempt.beforeEffect() });
}

/** Kubernetes fills a claim from its source only once, so a run that used an existing one would succeed on old data. */
export function checkStaleClaim(
  found: KubeObject,
  { operation, object }: Pick<ObjectTask, 'operation' | 'object'>,
): Refusal<'Conflict'> | undefined {
  const { name, namespace, annotations = {}, deletionTimestamp } = found.metadata;
  const isStale =
    operation === 'Create'
      ? hasDataSource(found) || hasDataSource(object)
      : operation === 'Apply' && hasDataSource(object) && ANNOTATIONS.keptByUndo in annotations;
  if (!isStale || deletionTimestamp !== undefined) return undefined;
  return {
    reason: 'Conflict',
    message: `${describeKey(keyOf(object))} already exists, and Kubernetes fills a claim from its data source only once, so the run would use old data. Save what you need from it and run "kubectl delete pvc ${name} -n ${namespace}", revert the run that created it with --accept ${formatClaimRisk(found.metadata)}, or give the new claim another name`,
  };
}

/** Leaves out what is not stored as it is written, and the size of a claim, which can have been expanded. */
function toComparable({ status: _status, stringData, ...wanted }: KubeObject): object {
  const { name, labels = {}, annotations = {} } = wanted.metadata;
  const body = { ...wanted, metadata: { name, labels, annotations } };
  if (isClaim(wanted) && isObject(wanted.spec)) return { ...body, spec: { ...wanted.spec, resources: {} } };
  if (!isObject(stringData)) return body;
  const encoded = Object.entries(stringData).map(
    ([key, text]) => [key, Buffer.from(String(text)).toString('base64')] as const,
  );
  return { ...body, data: { ...(isObject(wanted.data) && wanted.data), ...Object.fromEntries(encoded) } };
}
