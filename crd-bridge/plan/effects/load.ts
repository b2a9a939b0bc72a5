/** Reads the writes of runs on demand, because the cache has neither their stages nor their snapshots. */
import type { RunWrites } from '../../../api/plan/effects/ends.js';
import type { ComparedRun } from '../../../api/plan/effects/planned-actions.js';
import { listRecordedWrites, listWrites } from '../../../api/plan/effects/writes.js';
import { isOpenRun } from '../../../api/plan/runs/links.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { listEffectPositions } from '../../../api/plan/undo/effects.js';
import { KubeError } from '../../../kube/error.js';
import { readLiveExecution } from '../executions.js';
import type { CachedExecution, DrDeps } from '../types.js';

export type EffectDeps = Pick<DrDeps, 'caches' | 'kube' | 'snapshots'>;

export interface LoadedRun extends RunWrites {
  /** Without its snapshot, only the objects that the run has recorded are known. */
  hasSnapshot: boolean;
}

/** The cache replaces an execution whenever it changes, so an entry cannot become stale, and goes with it. */
const loadedRuns = new WeakMap<CachedExecution, LoadedRun>();

/** @returns undefined if the execution has been deleted. The result keeps the cached execution, which may be a stub. */
export async function loadRun(deps: EffectDeps, cached: CachedExecution): Promise<LoadedRun | undefined> {
  const known = loadedRuns.get(cached);
  if (known !== undefined) return known;
  const { namespace, name, uid } = cached.metadata;
  const run = cached.stub === undefined ? cached : await readLiveExecution(deps.kube, namespace, name);
  if (run === undefined || run.metadata.uid !== uid) return undefined;
  const loaded = { ...describeRun(run, await readSnapshot(deps, run)), run: cached };
  if (loaded.hasSnapshot) loadedRuns.set(cached, loaded);
  return loaded;
}

/** One at a time, so that a long history does not flood the API server. Deleted runs are left out. */
export async function loadRuns(deps: EffectDeps, runs: readonly CachedExecution[]): Promise<LoadedRun[]> {
  const loaded: (LoadedRun | undefined)[] = [];
  for (const run of runs) loaded.push(await loadRun(deps, run));
  return loaded.filter((run) => run !== undefined);
}

export function describeRun(run: DRPlanExecution, snapshot: Snapshot | undefined): LoadedRun {
  const writes =
    snapshot === undefined
      ? listRecordedWrites(run.status?.stageStatuses, selectPositions(run))
      : listWrites(toComparedRun(run, snapshot));
  return { run, writes, hasSnapshot: snapshot !== undefined };
}

/** An open run may yet execute any action. */
function selectPositions(run: DRPlanExecution): (position: string) => boolean {
  if (isOpenRun(run)) return () => true;
  const effects = new Set(listEffectPositions(run.status?.stageStatuses, run.status?.undone));
  return (position) => effects.has(position);
}

export const toComparedRun = (run: DRPlanExecution, snapshot: Snapshot): ComparedRun => ({
  name: run.metadata.name,
  snapshot,
  includes: selectPositions(run),
  stageStatuses: run.status?.stageStatuses,
  isReverted: run.status?.revertedBy !== undefined,
});

/** @returns undefined if the execution has no readable snapshot */
export async function readSnapshot(
  { snapshots }: Pick<DrDeps, 'snapshots'>,
  { metadata: { namespace = '' }, status }: DRPlanExecution,
): Promise<Snapshot | undefined> {
  if (status?.snapshotRef === undefined) return undefined;
  try {
    return await snapshots.read({ ...status.snapshotRef, namespace });
  } catch (error) {
    if (error instanceof KubeError) throw error;
    return undefined;
  }
}
