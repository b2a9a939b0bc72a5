/**
 * Finds what a write does differently from what its manifest suggests: parts that the API server ignores, and values
 * that an apply replaces as a whole (S3.64, S3.65). Actions and preflight report the same findings.
 */
import { isDeepStrictEqual } from 'node:util';
import { mergePatch } from '../../../../api/core/documents/json-patch.js';
import { childPath } from '../../../../api/core/schemas/fields.js';
import { isObject } from '../../../../api/core/json.js';
import { isNamedList } from '../../../../api/core/documents/named-lists.js';
import type { Refusal } from '../../../../api/core/refusal.js';
import { formatTruncatedList } from '../../../../api/core/text.js';
import type { WarningCode } from '../../../../api/core/warning.js';
import type { KubeObject } from '../../../../kube/object.js';
import { withoutMarks } from '../../objects/marks.js';
import type { ObjectTask } from '../../objects/object-task.js';
import { withoutServerFields } from '../../objects/objects.js';
import { findAtomicValues, isAppliedBy, valueAt } from './managed-fields.js';
import { patchBody } from './object-body.js';

/** One write and its result, real or from a dry run. */
export interface ReviewedWrite {
  task: Pick<ObjectTask, 'operation' | 'object'>;
  manager: string;
  /** Undefined if the object did not exist, or was not read. */
  before: KubeObject | undefined;
  stored: KubeObject;
}

interface WriteNote extends Refusal {
  reason: WarningCode;
}

const NAMED_FIELDS = 8;

/** Lists everything about a write that must be reported. */
export const reviewWrite = (write: ReviewedWrite): WriteNote[] => [
  ...findIgnoredParts(write),
  ...findReplacedValues(write),
];

/** Whether a manifest has only parts that the API server may ignore, so that the write may do nothing at all. */
export function mayDoNothing({ operation, object }: ReviewedWrite['task']): boolean {
  if (operation !== 'Apply' && operation !== 'Patch') return false;
  const body = contentOf(object);
  if (Object.keys(body).length === 0) return isObject(object.status);
  return operation === 'Apply' && hasOnlyNulls(body);
}

/** Returns why a write does nothing that its manifest asks for, or undefined if it does something. */
export function checkWriteDoesSomething(write: ReviewedWrite): Refusal | undefined {
  const creates = write.task.operation === 'Apply' && write.before === undefined;
  return !creates && mayDoNothing(write.task) ? findIgnoredParts(write)[0] : undefined;
}

/**
 * A Service's selector is replaced as a whole, and with fewer keys it selects the pods of other applications (S3.65). An
 * action may still drop the keys of a selector that it has applied itself.
 */
export function checkSelectorKept({
  task,
  manager,
  before,
}: Omit<ReviewedWrite, 'stored'>): Refusal<'DropsSelectorKeys'> | undefined {
  if (task.object.apiVersion !== 'v1' || task.object.kind !== 'Service') return undefined;
  const selectorOf = (object: unknown): unknown => valueAt(valueAt(object, 'f:spec'), 'f:selector');
  const [was, wanted] = [selectorOf(before), selectorOf(task.object)];
  if (!isObject(was) || !isObject(wanted)) return undefined;
  const owned = before?.metadata.managedFields?.find(isAppliedBy(manager))?.fieldsV1?.['f:spec'];
  const lost = Object.keys(was).filter((key) => !Object.hasOwn(wanted, key));
  if (lost.length === 0 || (isObject(owned) && 'f:selector' in owned)) return undefined;
  const message = `an Apply replaces spec.selector as a whole, and the manifest lacks ${formatTruncatedList(lost, NAMED_FIELDS)}; list every key, or use operation Patch, in which null removes a key`;
  return { reason: 'DropsSelectorKeys', message };
}

/** A manifest's fields, except its identity, its status and the metadata that exports and empty keys leave behind. */
function contentOf(object: KubeObject): Record<string, unknown> {
  const { labels, annotations } = object.metadata;
  const metadata = { ...object.metadata, labels: labels ?? undefined, annotations: annotations ?? undefined };
  return patchBody(withoutServerFields(withoutMarks({ ...object, metadata })));
}

const hasOnlyNulls = (value: unknown): boolean =>
  value === null ||
  (isObject(value) && Object.keys(value).length > 0 && Object.values(value).every(hasOnlyNulls));

function findIgnoredParts(write: ReviewedWrite): WriteNote[] {
  const { task, before, stored } = write;
  const found: WriteNote[] = [];
  if (isStatusIgnored(write)) {
    const message = `status is not written, because ${task.object.kind} has a status subresource, which needs a write of its own; use an action with resource.subresource: status`;
    found.push({ reason: 'StatusIgnored', message });
  }
  const kept = task.operation === 'Apply' ? findKeptNulls(contentOf(task.object), before, stored, '') : [];
  if (kept.length > 0) {
    const message = `null does not remove ${formatTruncatedList(kept, NAMED_FIELDS)}, because an Apply removes only fields that the same action set earlier; use operation Patch`;
    found.push({ reason: 'NullIgnored', message });
  }
  return found;
}

function isStatusIgnored({ task: { object }, manager, stored }: ReviewedWrite): boolean {
  if (!isObject(object.status)) return false;
  const status = stored.status ?? {};
  // A status that was written can still differ, through defaults.
  const isWritten = (stored.metadata.managedFields ?? []).some(
    (entry) => entry.manager === manager && entry.fieldsV1?.['f:status'] !== undefined,
  );
  return !isWritten && !isDeepStrictEqual(mergePatch(status, object.status), status);
}

/** Lists the fields that a body sets to null and that still have their previous value. */
function findKeptNulls(body: unknown, before: unknown, now: unknown, path: string): string[] {
  if (before === undefined || before === null) return [];
  if (body === null) return isDeepStrictEqual(before, now) ? [path] : [];
  if (isNamedList(body)) {
    return body.flatMap((item) =>
      findKeptNulls(item, findNamed(before, item), findNamed(now, item), namedPath(path, item)),
    );
  }
  if (!isObject(body) || !isObject(before) || !isObject(now)) return [];
  return Object.entries(body).flatMap(([key, value]) =>
    findKeptNulls(value, before[key], now[key], childPath(path, key)),
  );
}

function findReplacedValues({ task, manager, before, stored }: ReviewedWrite): WriteNote[] {
  if (task.operation !== 'Apply' || before === undefined) return [];
  return findAtomicValues(before, stored, manager).flatMap(({ path, was, is }) => {
    const lost = findLostParts(was, is, path);
    if (lost.length === 0) return [];
    const message = `${path} is replaced as a whole, which removes ${formatTruncatedList(lost, NAMED_FIELDS)}; add to the manifest whatever must stay`;
    return [{ reason: 'ReplacesWhole', message }];
  });
}

/** Lists the keys and items that a value had and no longer has. It quotes none, because the plan does not name them. */
function findLostParts(was: unknown, is: unknown, path: string): string[] {
  if (was === undefined || was === null) return [];
  if (is === undefined) return [path];
  if (isNamedList(was)) {
    return was.flatMap((item) => findLostParts(item, findNamed(is, item), namedPath(path, item)));
  }
  if (Array.isArray(was) && Array.isArray(is)) {
    return (was as unknown[]).flatMap((item, index) =>
      is.some((other) => isDeepStrictEqual(item, other)) ? [] : [`${path}[${index}]`],
    );
  }
  if (!isObject(was) || !isObject(is)) return [];
  return Object.entries(was).flatMap(([key, value]) => findLostParts(value, is[key], childPath(path, key)));
}

const findNamed = (list: unknown, { name }: Record<string, unknown>): unknown =>
  Array.isArray(list) ? list.find((item) => isObject(item) && item.name === name) : undefined;

const namedPath = (path: string, { name }: Record<string, unknown>): string =>
  `${path}[name=${JSON.stringify(name)}]`;
