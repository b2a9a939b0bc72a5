/** Recognizes what an undo keeps, so that it does not block the same Create in the next run (S3.9). Pure. */
import { isObject } from '../../../../../api/core/json.js';
import { hasContents } from '../../../../../api/plan/undo/contents.js';
import type { KubeObject } from '../../../../../kube/object.js';
import type { Attempt } from '../../../attempt/handler.js';
import { matchesManifest } from '../../../objects/objects.js';
import { isLastWrittenByDrill } from '../drill-objects.js';
import { onlyHoldsData } from './check.js';
import { isBound, isClaim } from './claims.js';
import { describeEdits } from './edits.js';

/** Whether an earlier run of this action created the object, an undo would keep it, and it still is what is wanted. */
export function isKeptFromEarlierRun(
  found: KubeObject,
  wanted: KubeObject,
  { manager, task }: Pick<Attempt, 'manager' | 'task'>,
): boolean {
  const { managedFields = [], deletionTimestamp } = found.metadata;
  if (deletionTimestamp !== undefined || !managedFields.some((entry) => entry.manager === manager))
    return false;
  // A drill and a real run never share data.
  if (isLastWrittenByDrill(found) !== (task.run.fence !== undefined)) return false;
  const isKept =
    hasContents(found) || (onlyHoldsData(found) && (isBound(found) || describeEdits(found) !== undefined));
  return isKept && matchesManifest(toComparable(wanted), found);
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
