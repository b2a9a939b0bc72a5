/** Reads what the nested executions of a predecessor contain, because its own status does not show that (S9.6). */
import { ANNOTATIONS, API_VERSION } from '../../../api/core/group.js';
import { hasUndoBegun } from '../../../api/plan/continuation.js';
import { readNesting } from '../../../api/plan/order/nesting.js';
import { withoutFinally } from '../../../api/plan/progress.js';
import { findParentReference } from '../../../api/plan/related-executions.js';
import type { DRPlanExecution, StageStatus } from '../../../api/plan/types.js';
import { mayHaveLeftCommand } from '../../../api/plan/undo/effects.js';
import { listPlacedActions, type PlacedAction } from '../../../api/plan/undo/placed-actions.js';
import { nestedExecutionRef } from '../nested/outcome.js';
import { readSnapshot } from '../start/work.js';
import { findOtherCluster, locateEffects } from '../status/locate-effects.js';
import { expandStages } from '../status/size-guard.js';
import type { DrDeps } from '../types.js';
import { findClusterToDecide, type NestedRun } from './treatment.js';

type Deps = Pick<DrDeps, 'kube' | 'caches' | 'snapshots' | 'cluster'>;

/** By the position of the Plan action. */
export async function readNestedRuns(deps: Deps, parent: DRPlanExecution): Promise<Map<string, NestedRun>> {
  const runs = new Map<string, NestedRun>();
  const actions = listPlacedActions(expandStages(parent)).filter(({ type }) => type === 'Plan');
  await Promise.all(
    actions.map(async (action) => {
      const execution = await readLastPart(deps, parent, findNewestName(deps, parent, action));
      if (execution !== undefined) runs.set(action.position, await summarize(deps, execution));
    }),
  );
  return runs;
}

/** The status of an interrupted action may lack the reference, and that of a failed one may name a refused execution. */
function findNewestName(
  { caches }: Deps,
  { metadata, status }: DRPlanExecution,
  action: PlacedAction,
): string | undefined {
  const recorded = action.status.outputs?.planExecutionRef?.name;
  if (action.status.phase === 'Succeeded' && recorded !== undefined) return recorded;
  const owners = [metadata, ...(status?.continues?.parts ?? [])].map(({ uid }) => uid);
  const [newest] = caches.executions
    .list()
    .filter(
      (one) => owners.includes(findParentReference(one)?.uid ?? '') && one.status?.startTime !== undefined,
    )
    .filter((one) => readNesting(one.metadata.annotations?.[ANNOTATIONS.nestedIn])?.at === action.position)
    .sort((a, b) => Date.parse(b.status?.startTime ?? '') - Date.parse(a.status?.startTime ?? ''));
  return newest?.metadata.name ?? recorded;
}

async function readLastPart(
  deps: Deps,
  parent: DRPlanExecution,
  name: string | undefined,
): Promise<DRPlanExecution | undefined> {
  if (name === undefined) return undefined;
  const { namespace } = parent.metadata;
  const found = await deps.kube.get<DRPlanExecution>({
    apiVersion: API_VERSION,
    kind: 'DRPlanExecution',
    namespace,
    name,
  });
  return (await readLastPart(deps, parent, found?.status?.continuedBy?.name)) ?? found;
}

async function summarize(deps: Deps, execution: DRPlanExecution): Promise<NestedRun> {
  const hasSucceeded = execution.status?.phase === 'Succeeded';
  const inner = await readNestedRuns(deps, execution);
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
