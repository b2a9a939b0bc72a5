/** Restores what `--allow-partial` has left out. All else may have changed or been deleted since. */
import { FIELD_MANAGER } from '../../api/core/group.js';
import { canonicalJson } from '../../api/core/json.js';
import { originOf, priorStateOwnerOf } from '../../api/plan/runs/links.js';
import type { DRPlanExecution } from '../../api/plan/types.js';
import type { KubeObject } from '../../kube/object.js';
import { objectRecordId, readExecutionTags, type RecordCategory } from '../../runtime/journal/names.js';
import { restoreApplicationStatus } from '../application-status.js';
import { remapOwnerReferences, stripServerFields, suspendIfTrigger, withNewUids } from '../restorable.js';
import { listObjects } from './restore-definitions.js';
import { executionKey, restoreRuns } from './restore-runs.js';
import type { Restorer } from './restorer.js';
import { DEFINITION_KINDS, type Survey } from './survey.js';
import { listSnapshotRecords } from './urgent-runs.js';

/** Keeps the ID of any other object apart from that of an execution with the same name. */
const markAsObject = (id: string): string => `object/${id}`;

/** The record IDs of the executions and other objects that have no copy here. */
export const listLeftOut = ({ uids, rejected }: Restorer, { catalog, first, later }: Survey): string[] => [
  ...[...first.executions, ...later.executions]
    .filter((record) => !uids.has(readExecutionTags(record).uid))
    .map(({ id }) => id),
  ...[...new Set([...catalog.unread, ...rejected])].map(markAsObject),
];

/**
 * Call it after {@link restoreLeftOutRuns}, which finds the owners of prior state.
 *
 * @returns how many objects it has created
 */
export async function restoreLeftOutObjects(
  restorer: Restorer,
  { catalog }: Survey,
  ids: readonly string[],
): Promise<number> {
  const definitions = Object.keys(DEFINITION_KINDS) as RecordCategory[];
  let created = 0;
  for (const category of [...definitions, 'snapshots', 'prior-state', 'drreports'] as const) {
    const records = [...catalog.current(category).values()].filter(({ id }) =>
      ids.includes(markAsObject(id)),
    );
    await restorer.each(category, await catalog.readAll<KubeObject>(records), async (object) => {
      const owners =
        category === 'prior-state' ? remapOwnerReferences(object.metadata, restorer.uids) : undefined;
      // Without its owner, it belongs to an execution that was deleted, or that brings it along later.
      if (category === 'prior-state' && (owners ?? []).length === 0) return;
      if ((await restorer.create(stripServerFields(suspendIfTrigger(object), owners))) !== undefined)
        created += 1;
      if (category === 'drapplications') await restoreApplicationStatus(restorer.kube, object);
    });
  }
  return created;
}

/** @returns the executions that it has restored */
export async function restoreLeftOutRuns(
  restorer: Restorer,
  survey: Survey,
  ids: readonly string[],
): Promise<DRPlanExecution[]> {
  const { catalog, urgent } = survey;
  const { kube, uids } = restorer;
  const records = catalog.current('drplanexecutions');
  const copies: DRPlanExecution[] = [];
  for (const present of (await listObjects<DRPlanExecution>(kube, ['DRPlanExecution'])).values()) {
    const record = records.get(objectRecordId(present.metadata));
    if (
      record === undefined ||
      ids.includes(record.id) ||
      readExecutionTags(record).origin !== originOf(present)
    )
      continue;
    uids.set(readExecutionTags(record).uid, present.metadata.uid ?? '');
    copies.push(present);
  }
  const executions = ids.flatMap((id) => records.get(id) ?? []);
  const wanted = (await catalog.readAll<DRPlanExecution>(executions)).map(
    (one) => urgent.get(objectRecordId(one.metadata)) ?? one,
  );
  const owners = wanted.map(priorStateOwnerOf);
  const snapshots = wanted.flatMap((one) => listSnapshotRecords(catalog, one));
  const priorState = [...catalog.current('prior-state').values()].filter(({ tags }) =>
    owners.includes(tags[0] ?? ''),
  );
  await restoreRuns(restorer, survey, { executions, snapshots, priorState }, [...uids.values()]);
  await restorer.each('links between executions', copies, async (copy) => {
    const record = records.get(objectRecordId(copy.metadata));
    if (record !== undefined && ids.includes(readExecutionTags(record).parent ?? ''))
      await restoreOwner(restorer, await catalog.read<DRPlanExecution>(record));
    await updateReferences(restorer, copy);
  });
  return wanted.filter(({ metadata }) => uids.has(metadata.uid ?? ''));
}

/** A revert finds a nested execution only by its owner. */
async function restoreOwner({ kube, uids }: Restorer, nested: DRPlanExecution | undefined): Promise<void> {
  const ownerReferences = nested && remapOwnerReferences(nested.metadata, uids);
  if (nested === undefined || ownerReferences === undefined) return;
  await kube.patch(
    executionKey(nested),
    { metadata: { ownerReferences } },
    { kind: 'merge', fieldManager: FIELD_MANAGER },
  );
}

async function updateReferences({ kube, uids }: Restorer, listed: DRPlanExecution): Promise<void> {
  const { status = {} } = listed;
  if (canonicalJson(withNewUids(status, uids)) === canonicalJson(status)) return;
  const current = await kube.get<DRPlanExecution>(executionKey(listed));
  if (current === undefined) return;
  const patch = {
    metadata: { resourceVersion: current.metadata.resourceVersion },
    status: withNewUids(current.status, uids),
  };
  await kube.patch(executionKey(listed), patch, {
    kind: 'merge',
    subresource: 'status',
    fieldManager: FIELD_MANAGER,
  });
}
