/**
 * The one answer to "what is in effect?". The index names the runs that can matter, and only those are read. Every
 * function throws a KubeError if a read fails, which means "not known" and must not stop a real run.
 */
import {
  findOverwrites,
  listWritesCountedIn,
  nameWithin,
  withoutEndedWrites,
  type RunWrites,
  type WriteEnd,
} from '../../../api/plan/effects/ends.js';
import { WHOLE_OBJECT } from '../../../api/plan/effects/fields.js';
import {
  deletionKeyOf,
  hasUnrecordedTarget,
  listLookupKeys,
  listRecordedObjects,
} from '../../../api/plan/effects/recorded.js';
import { formatTarget, mayBeSameTarget } from '../../../api/plan/effects/targets.js';
import { endedAt } from '../../../api/plan/effects/write-index.js';
import { describeWrite, listWrites, type Write } from '../../../api/plan/effects/writes.js';
import { isOpenRun, listPartLinks } from '../../../api/plan/runs/links.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import { listActionStatuses } from '../../../api/plan/status-actions.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { listEffectPositions } from '../../../api/plan/undo/effects.js';
import type { CachedExecution } from '../types.js';
import {
  describeRun,
  loadRun,
  loadRuns,
  readSnapshot,
  toComparedRun,
  type EffectDeps,
  type LoadedRun,
} from './load.js';

/**
 * Lists the writes of a run that have ended: through an undo, a revert that left them, a failback, a later Delete run of its plan,
 * or a later successful real write by any plan, including a later action of its own. `hasFieldEnded` reads the answer.
 * It reads nothing from the API server unless something else has written the run's objects.
 *
 * @param run the whole execution, not a stub. Of a chain of continuations, the last part.
 * @param snapshot the run's snapshot, if the caller has it
 */
export async function listEndedWrites(
  deps: EffectDeps,
  run: DRPlanExecution,
  snapshot?: Snapshot,
): Promise<WriteEnd[]> {
  const { stageStatuses, undone = [], revertedBy, reversedBy } = run.status ?? {};
  const end = (positions: readonly string[], cause: WriteEnd['cause'], by?: string): WriteEnd[] =>
    positions.map((position) => ({ position, fields: [WHOLE_OBJECT], cause, by }));
  const [ended, left] = [end(undone, 'Undone', revertedBy?.name), listEffectPositions(stageStatuses, undone)];
  if (revertedBy !== undefined) return [...ended, ...end(left, 'Left', revertedBy.name)];
  if (reversedBy !== undefined) return [...ended, ...end(left, 'Reversed', reversedBy.name)];
  const deletion = findLaterDeletion(deps, run);
  if (deletion !== undefined) return [...ended, ...end(left, 'Deleted', deletion.metadata.name)];
  if (!mayBeOverwritten(deps, run)) return ended;
  const own = describeRun(run, snapshot ?? (await readSnapshot(deps, run)));
  return [...ended, ...(await findLaterWrites(deps, own))];
}

/** A real run that has written a target after another run. */
export interface LaterWriter {
  /** Absent if it is in another namespace, whose runs no message may name. */
  name: string | undefined;
  /** What it has written, for messages. */
  subject: string;
}

/**
 * Finds a real run of any plan that has or may have written the target of an action since that action ended, and has not
 * undone it. The action need not have succeeded. The target of a request is its method and URL, and that of a command its pod.
 *
 * @param run the whole execution, not a stub. The parts of its own chain do not count.
 */
export async function findLaterWriter(
  deps: EffectDeps,
  run: DRPlanExecution,
  snapshot: Snapshot,
  position: string,
): Promise<LaterWriter | undefined> {
  const { namespace } = run.metadata;
  const own = listWrites({ ...toComparedRun(run, snapshot), includes: (at) => at === position }).filter(
    ({ isUndo }) => !isUndo,
  );
  const since = Math.min(endedAt(run), ...own.map(({ at }) => at));
  for (const candidate of listOtherWriters(deps, run, own, since)) {
    const other = await loadRun(deps, candidate);
    const written = (other === undefined ? [] : listWritesCountedIn(namespace, other)).find(
      ({ isUndo, effect, at, target }) =>
        !isUndo &&
        effect !== 'None' &&
        at > since &&
        own.some((write) => mayBeSameTarget(write.target, target)),
    );
    if (written !== undefined)
      return { name: nameWithin(namespace, candidate), subject: describeWrite(written) };
  }
  return undefined;
}

/**
 * The real runs of any plan that may be in effect on these targets, newest first. {@link readWritesInEffect} decides.
 *
 * @param from.reach the namespaces that a target with an unknown namespace can be in
 */
export function listPossibleWriters(
  { caches: { writes: index } }: EffectDeps,
  targets: readonly Pick<Write, 'target' | 'via'>[],
  from: { namespace: string; reach?: readonly string[] | undefined },
): CachedExecution[] {
  if (targets.length === 0) return [];
  const open = index.listOpen().filter(({ metadata }) => metadata.namespace === from.namespace);
  const recorded = index.listWriters(targets.flatMap((target) => listLookupKeys(target, from)));
  return [...new Set([...open, ...recorded])];
}

/**
 * Reads what a real run has in effect, as seen from a namespace. An open run counts for all that it may yet write. A write
 * that a revert has left is still listed, because its target still has it.
 *
 * @param counts selects the later runs whose writes can end this one's. By default, all can.
 * @returns undefined if a Delete run or a failback has ended all of it, or the execution is gone
 */
export async function readWritesInEffect(
  deps: EffectDeps,
  cached: CachedExecution,
  namespace: string,
  counts?: (later: CachedExecution) => boolean,
): Promise<LoadedRun | undefined> {
  const isDeletion = cached.spec.mode === 'Delete' && cached.status?.phase === 'Succeeded';
  if (isDeletion || cached.status?.reversedBy !== undefined || findLaterDeletion(deps, cached) !== undefined)
    return undefined;
  const loaded = await loadRun(deps, cached);
  if (loaded === undefined) return undefined;
  const ends = isOpenRun(loaded.run) ? [] : await findLaterWrites(deps, loaded, counts);
  const writes = withoutEndedWrites(loaded.writes, ends);
  return { ...loaded, writes: listWritesCountedIn(namespace, { run: loaded.run, writes }) };
}

/** Whether one of these later runs has scaled, replaced or deleted a workload that a finished run wrote, as a failback does. */
export async function hasWorkloadMoved(
  deps: EffectDeps,
  cached: CachedExecution,
  counts: (later: CachedExecution) => boolean,
): Promise<boolean> {
  const loaded = await loadRun(deps, cached);
  const ends = loaded === undefined ? [] : await findLaterWrites(deps, loaded, counts);
  return ends.some(
    ({ by, target, fields }) =>
      by !== cached.metadata.name &&
      fields.some((field) =>
        field.length === 0
          ? ['Deployment', 'StatefulSet'].includes(target?.kind ?? '')
          : field.includes('replicas'),
      ),
  );
}

const findLaterDeletion = ({ caches }: EffectDeps, run: DRPlanExecution): CachedExecution | undefined =>
  isOpenRun(run)
    ? undefined
    : caches.writes
        .listWriters([deletionKeyOf(run)], endedAt(run))
        .find(({ metadata }) => metadata.uid !== run.metadata.uid);

async function findLaterWrites(
  deps: EffectDeps,
  own: RunWrites,
  counts: (later: CachedExecution) => boolean = () => true,
): Promise<WriteEnd[]> {
  const writes = own.writes.filter(({ isUndo, via }) => !isUndo && via !== 'request');
  const since = writes.reduce((first, { at }) => Math.min(first, at), Infinity);
  return findOverwrites(own, [
    own,
    ...(await loadRuns(deps, listOtherWriters(deps, own.run, writes, since).filter(counts))),
  ]);
}

function listOtherWriters(
  { caches }: EffectDeps,
  run: DRPlanExecution,
  writes: readonly Pick<Write, 'target' | 'via'>[],
  since: number,
): CachedExecution[] {
  if (writes.length === 0) return [];
  const { namespace = '', uid } = run.metadata;
  const chain = new Set(listPartLinks(run).map((part) => part.uid));
  return caches.writes
    .listWriters(
      writes.flatMap((write) => listLookupKeys(write, { namespace })),
      since,
    )
    .filter(
      (other) => !listPartLinks(other).some((part) => part.uid === uid) && !chain.has(other.metadata.uid),
    );
}

/** Decides from status and the index alone, which spares most runs the rendering of their manifests. */
function mayBeOverwritten(deps: EffectDeps, run: DRPlanExecution): boolean {
  const actions = listActionStatuses(run.status?.stageStatuses);
  if (actions.some(hasUnrecordedTarget)) return true;
  const targets = actions
    .flatMap((action) => listRecordedObjects(action) ?? [])
    .map(({ kind = '', namespace = '', name }) => ({ cluster: '', kind, namespace, name }));
  if (new Set(targets.map(formatTarget)).size < targets.length) return true;
  const since = Date.parse(run.status?.continues?.startTime ?? run.status?.startTime ?? '') || 0;
  const writes = targets.map((target) => ({ target, via: 'object' as const }));
  return listOtherWriters(deps, run, writes, since).length > 0;
}
