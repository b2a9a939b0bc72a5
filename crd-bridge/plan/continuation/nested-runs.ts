/** Reads what the nested executions of a predecessor contain, because its own status does not show that (S9.6). */
import { hasUndoBegun } from '../../../api/plan/continuation.js';
import { MAX_NESTING } from '../../../api/plan/order/nesting.js';
import { withoutFinally } from '../../../api/plan/progress.js';
import { askLive } from '../../../api/plan/runs/graph.js';
import { findNewestNested, followChain } from '../../../api/plan/runs/relations.js';
import type { DRPlanExecution, StageStatus } from '../../../api/plan/types.js';
import { mayHaveLeftCommand } from '../../../api/plan/undo/effects.js';
import { listPlacedActions, type PlacedAction } from '../../../api/plan/undo/placed-actions.js';
import { readLiveExecution } from '../executions.js';
import { nestedExecutionRef } from '../nested/outcome.js';
import { readSnapshot } from '../start/work-source.js';
import { findOtherCluster, locateEffects } from '../status/locate-effects.js';
import { expandStages } from '../status/size-guard.js';
import type { DrDeps } from '../types.js';
import { findClusterToDecide, type NestedRun } from './treatment.js';

type Deps = Pick<DrDeps, 'kube' | 'caches' | 'snapshots' | 'cluster'>;

/** By the position of the Plan action. */
export async function readNestedRuns(
  deps: Deps,
  parent: DRPlanExecution,
  depth = 0,
): Promise<Map<string, NestedRun>> {
  const runs = new Map<string, NestedRun>();
  if (depth > MAX_NESTING) return runs;
  const actions = listPlacedActions(expandStages(parent)).filter(({ type }) => type === 'Plan');
  await Promise.all(
    actions.map(async (action) => {
      const execution = await readLastPart(deps, parent, action);
      if (execution !== undefined) runs.set(action.position, await summarize(deps, execution, depth + 1));
    }),
  );
  return runs;
}

async function readLastPart(
  { caches, kube }: Deps,
  parent: DRPlanExecution,
  { position, status }: PlacedAction,
): Promise<DRPlanExecution | undefined> {
  const read = (name: string): Promise<DRPlanExecution | undefined> =>
    readLiveExecution(kube, parent.metadata.namespace, name);
  const recorded = status.outputs?.planExecutionRef?.name;
  const newest = findNewestNested(caches.graph, parent, position)?.metadata.name;
  // The status of a failed action may name a refused execution.
  const name = status.phase === 'Succeeded' ? (recorded ?? newest) : (newest ?? recorded);
  const first = name === undefined ? undefined : await read(name);
  return first && askLive(read, (runs) => followChain(runs, first).last);
}

async function summarize(deps: Deps, execution: DRPlanExecution, depth: number): Promise<NestedRun> {
  const hasSucceeded = execution.status?.phase === 'Succeeded';
  const inner = await readNestedRuns(deps, execution, depth);
  // The continuation of an unfinished one asks for its own decisions.
  const kept = hasSucceeded
    ? listPlacedActions(withoutFinally(await readLocatedStages(deps, execution)))
    : [];
  const mayRun =
    mayHaveLeftCommand(execution.status) || [...inner.values()].some((one) => one.withCommand !== undefined);
  return {
    name: execution.metadata.name,
    withCommand: mayRun ? nestedExecutionRef(execution) : undefined,
    hasSucceeded,
    hasUndoBegun: hasUndoBegun(execution),
    ranIn: kept.flatMap(
      ({ position, status }) => findClusterToDecide({ status, nested: inner.get(position) }) ?? [],
    )[0],
    approvals: listPlacedActions(expandStages(execution)).flatMap(({ position, type, status }) =>
      type === 'Approval' ? status : (inner.get(position)?.approvals ?? []),
    ),
  };
}

async function readLocatedStages(deps: Deps, execution: DRPlanExecution): Promise<StageStatus[]> {
  const {
    metadata: { namespace = 'default' },
    status,
  } = execution;
  if (status?.snapshotRef === undefined || findOtherCluster(execution, deps.cluster) === undefined)
    return expandStages(execution);
  return locateEffects(
    execution,
    await readSnapshot(deps, { ...status.snapshotRef, namespace }),
    deps.cluster,
  );
}
