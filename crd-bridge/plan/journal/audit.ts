/** Compares the bucket with the cluster. This finds what watches do not show, and what a restart has forgotten. */
import { LABELS } from '../../../api/core/group.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import type { KubeObject } from '../../../kube/object.js';
import { listPages } from '../../../kube/pages.js';
import {
  addressObject,
  readDeleted,
  readExecutionTags,
  type RecordName,
} from '../../../runtime/journal/names.js';
import type { Backlog } from './backlog.js';
import { COPIED_TYPES, type CopiedCategory, type CopyDeps } from './copy.js';

export async function auditCategory(
  { kube, index }: CopyDeps,
  category: CopiedCategory,
  backlog: Backlog,
): Promise<void> {
  // They are older than the list below, so an object that it lacks has been deleted.
  const known = index.all().filter((record) => record.category === category);
  const present = new Set<string>();
  const selection = {
    metadataOnly: true,
    labelSelector: category === 'snapshots' ? LABELS.snapshot : undefined,
  };
  for await (const { items } of listPages<KubeObject>(kube, COPIED_TYPES[category], selection))
    for (const { metadata } of items) {
      const address = addressObject(category, metadata);
      present.add(address.id);
      if (!index.has(address) || index.versionsOf(address).length > 1)
        backlog.add({ category, namespace: metadata.namespace, name: metadata.name, isUrgent: false });
    }
  await index.retireDeleted(known.filter(({ id }) => !present.has(id)));
}

/** Finds the records that belong to no object of their own, and that nothing seems to need. */
export function findUnneededRecords(
  records: readonly RecordName[],
  { executions, sealKeys }: { executions: readonly DRPlanExecution[]; sealKeys: readonly string[] },
): RecordName[] {
  const copied = records.filter(({ category }) => category === 'drplanexecutions').map(readExecutionTags);
  const ended = new Set(copied.flatMap(({ uid, isOpen }) => (isOpen ? [] : uid)));
  const existing = new Set([
    ...copied.flatMap(({ uid, origin }) => [uid, origin]),
    ...executions.flatMap(({ metadata, status }) => [metadata.uid, status?.continues?.origin]),
  ]);
  const newest = new Map(
    records.toSorted((a, b) => (a.name < b.name ? -1 : 1)).map((one) => [one.category + one.id, one]),
  );
  return records.filter((record) => {
    const { category, id, tags } = record;
    if (category === 'deleted') return readDeleted(record).expiresAt < Date.now();
    if (category === 'attempts') return ended.has(id) || !existing.has(id);
    if (category === 'prior-state') return newest.get(category + id) !== record || !existing.has(tags[0]);
    return category === 'seal-ring' && !sealKeys.includes(id);
  });
}
