/** Restores executions with their snapshots and prior state. The journal replaces what a returning site still has. */
import { ANNOTATIONS, API_VERSION, FIELD_MANAGER } from '../../api/core/group.js';
import { originOf } from '../../api/plan/runs/links.js';
import type { DRPlanExecution } from '../../api/plan/types.js';
import { keyOf } from '../../kube/client.js';
import type { KubeObject, ObjectKey } from '../../kube/object.js';
import { readExecutionTags, type RecordName } from '../../runtime/journal/names.js';
import {
  buildRestoredExecution,
  remapOwnerReferences,
  stripServerFields,
  withNewUids,
} from '../restorable.js';
import type { Restorer } from './restorer.js';
import type { RunRecordSet, Survey } from './survey.js';

export const executionKey = ({ metadata: { namespace, name } }: DRPlanExecution): ObjectKey => ({
  apiVersion: API_VERSION,
  kind: 'DRPlanExecution',
  namespace,
  name,
});

/** @param inUse the UIDs of executions that an earlier attempt has restored, and that may have changed since */
export async function restoreRuns(
  restorer: Restorer,
  survey: Pick<Survey, 'catalog' | 'urgent'>,
  set: RunRecordSet,
  inUse: readonly string[],
): Promise<void> {
  const { kube, uids } = restorer;
  const { catalog, urgent } = survey;
  const read = async (record: RecordName): Promise<DRPlanExecution | undefined> =>
    urgent.get(record.id) ?? catalog.read(record);

  await restorer.each('snapshots', set.snapshots, async (record) => {
    const part = await catalog.read<KubeObject>(record);
    if (part !== undefined) await restorer.create(stripServerFields(part));
  });
  for (const level of groupByDepth(set.executions)) {
    await restorer.each('executions', level, async (record) => createExecution(restorer, await read(record)));
    addEarlierUids(restorer, survey);
  }
  await restorer.each('prior state', set.priorState, async (record) => {
    const secret = await catalog.read<KubeObject>(record);
    // Without its owner, it belongs to an execution that was deleted.
    const owners = (secret && remapOwnerReferences(secret.metadata, uids)) ?? [];
    if (secret === undefined || owners.every(({ uid }) => inUse.includes(uid))) return;
    const copy = stripServerFields(secret, owners);
    if ((await restorer.create(copy)) === undefined) await kube.replace(copy);
  });
  // A status refers to other executions, so it is written once they all have their UIDs.
  await restorer.each('the status of executions', set.executions, async (record) => {
    const uid = uids.get(readExecutionTags(record).uid);
    const execution = uid === undefined || inUse.includes(uid) ? undefined : await read(record);
    if (execution === undefined) return;
    const operations = [
      { op: 'replace', path: '/metadata/uid', value: uid },
      { op: 'add', path: '/status', value: withNewUids(execution.status, uids) },
    ];
    await kube.patch(executionKey(execution), operations, {
      kind: 'json',
      subresource: 'status',
      fieldManager: FIELD_MANAGER,
    });
  });
}

/** Parents first, because an owner reference needs the new UID. */
function* groupByDepth(records: readonly RecordName[]): Generator<RecordName[]> {
  const left = new Map(records.map((record) => [record.id, record]));
  while (left.size > 0) {
    const ready = [...left.values()].filter((record) => !left.has(readExecutionTags(record).parent ?? ''));
    const level = ready.length > 0 ? ready : [...left.values()];
    for (const { id } of level) left.delete(id);
    yield level;
  }
}

async function createExecution(restorer: Restorer, execution: DRPlanExecution | undefined): Promise<void> {
  if (execution === undefined) return;
  const { kube, uids, collisions } = restorer;
  const { namespace, name, uid = '', ownerReferences } = execution.metadata;
  // A nested run whose parent is missing still has effects.
  const metadata = {
    ...execution.metadata,
    ownerReferences: ownerReferences?.filter((owner) => uids.has(owner.uid)),
  };
  const copy = buildRestoredExecution({ ...execution, metadata }, uids);
  if (copy === undefined) return;
  copy.metadata.annotations = { ...copy.metadata.annotations, [ANNOTATIONS.stamp]: originOf(execution) };
  const found = (await restorer.create(copy)) ?? (await kube.get<KubeObject>(keyOf(copy)));
  if (found !== undefined && originOf(found) === originOf(execution)) uids.set(uid, found.metadata.uid ?? '');
  else collisions.push(describeCollision(`${namespace}/${name}`));
}

export const describeCollision = (name: string): string =>
  `DRPlanExecution ${name}: another execution has this name here, for example one that ran during a gap in the journal; save and delete that one, then run the takeover again`;

/** Records under an older claim refer to an execution by the UID that it had at that site. */
function addEarlierUids({ uids }: Restorer, { catalog }: Pick<Survey, 'catalog'>): void {
  for (const record of catalog.all('drplanexecutions')) {
    const earlier = readExecutionTags(record);
    const latest = readExecutionTags(catalog.current('drplanexecutions').get(record.id) ?? record);
    const uid = uids.get(latest.uid);
    if (uid !== undefined && earlier.origin === latest.origin) uids.set(earlier.uid, uid);
  }
}
