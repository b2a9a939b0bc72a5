/** Keeps a fenced drill, and the revert of one, away from what real runs have in effect (O4.10). */
import {
  findOverlaps,
  listDrillWrites,
  listOnOwnObjects,
  matchDrillWrites,
  type Overlap,
} from '../../../api/plan/drill/overlap.js';
import { hasCustomUndo, type ComparedRun } from '../../../api/plan/effects/planned-actions.js';
import { isRealRun } from '../../../api/plan/effects/recorded.js';
import { withoutRepeatedRuns } from '../../../api/plan/effects/write-index.js';
import type { Write } from '../../../api/plan/effects/writes.js';
import { byNewestStart, isOpenRun, nestingOf } from '../../../api/plan/runs/links.js';
import type { StageInput } from '../../../api/plan/snapshot/run.js';
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import { positionOf } from '../../../api/plan/undo/undo.js';
import { readWritesInEffect } from '../effects/query.js';
import { readLiveExecution } from '../executions.js';
import { rejectStart } from '../../../api/plan/runs/start-rejected.js';
import type { RunWork } from '../start/work.js';
import type { CachedExecution, DrDeps } from '../types.js';
import { describeOtherPlanRun, findOtherPlanOverlaps, listOtherPlansRuns } from './other-plans.js';
import { workflowSpecOf } from '../../../api/plan/snapshot/references.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import type { StartDecision } from '../../core/kind.js';
import { holdExecutionAndRequeue } from '../start/hold.js';
import { listRevertFlags } from '../../../api/plan/undo/revert-choices.js';

const OUTER_RUN_POLL_MS = 1_000;

type Deps = Pick<DrDeps, 'caches' | 'kube' | 'snapshots'>;

/**
 * Makes a drill skip the actions that overlap.
 *
 * @returns undefined while a real run is starting, because it is not known yet what that run writes
 * @throws StartRejectedError if a revert would undo such an action
 */
export async function avoidRealRuns(
  deps: Deps,
  plan: DRPlan,
  drill: ComparedRun,
  work: RunWork,
): Promise<RunWork | undefined> {
  const inUse = await findActionsInUse(deps, plan, drill);
  // A drill itself is refused when it tries to take the lock.
  if (inUse === undefined) return work.target === undefined ? work : undefined;
  const blocked = work.input.undo
    .flatMap(({ steps }) => steps.map(({ at }) => positionOf(at)))
    .filter((at) => inUse.has(at));
  if (blocked[0] !== undefined) {
    const flags = listRevertFlags({
      ...work.target,
      overwrite: work.target?.overwrite?.filter((at) => !blocked.includes(at)),
      skip: [...(work.target?.skip ?? []), ...blocked],
    });
    return rejectStart(
      'InUseByRealRun',
      `${inUse.get(blocked[0])}; revert that execution first, or leave its objects with: drover revert ${drill.name} ${flags.join(' ')}`,
    );
  }
  return {
    ...work,
    leftOut: work.target === undefined ? [...inUse.values()][0] : undefined,
    input: { ...work.input, stages: work.input.stages.map((stage) => withSkips(stage, inUse)) },
  };
}

/** @returns a message for each position, or undefined while a real run of the plan is starting */
export async function findActionsInUse(
  deps: Deps,
  plan: DRPlan,
  drill: ComparedRun,
): Promise<Map<string, string> | undefined> {
  const inUse = new Map<string, string>();
  for (const deleted of presumeDeletedRuns(deps, plan, drill))
    for (const { position, subject } of findOverlaps(drill, deleted))
      inUse.set(
        position,
        `${subject} may be in use by execution "${deleted.name}", which was deleted without a revert`,
      );
  const { name, namespace } = plan.metadata;
  const related = [name, ...listOuterPlans(deps.caches.executions.get(namespace, drill.name))];
  const [own, writes] = [await listOwnRealRuns(deps, plan, related), listDrillWrites(drill)];
  if (own.some((real) => isOpenRun(real) && real.status?.snapshotRef === undefined)) return undefined;
  for (const real of listOtherPlansRuns(deps, drill.snapshot, writes, related))
    for (const { position, subject } of await findOtherPlanOverlaps(deps, drill.snapshot, writes, real))
      inUse.set(
        position,
        `${subject} is in use by ${describeOtherPlanRun(namespace, real)}, and spec.drill.mayOverlap does not name that plan`,
      );
  for (const real of own)
    for (const { position, subject } of await compare(deps, drill, writes, real))
      inUse.set(
        position,
        `${subject} is in use by execution "${real.metadata.name}", which has not been fully reverted${real.status?.revertedBy === undefined ? '' : '; if its changes are gone, delete it'}`,
      );
  return inUse;
}

/**
 * A real run of an outer plan may be about to run this plan too. The clean-up of a nested drill waits for it, unless all
 * of its steps would notice that run's marks.
 */
export async function awaitOuterRealRun(
  deps: DrDeps,
  revert: CachedExecution,
  snapshot: Snapshot,
): Promise<StartDecision | undefined> {
  const real = listOuterPlans(revert)
    .map((name) => deps.caches.plans.get(revert.metadata.namespace, name)?.status)
    .find(
      (status) => status?.currentDrill !== undefined && status.currentExecution !== undefined,
    )?.currentExecution;
  const actions = snapshot.plan.spec.stages
    .flatMap(({ workflows }) => workflows)
    .flatMap((use) => workflowSpecOf(snapshot, use)?.actions ?? []);
  if (
    real === undefined ||
    !actions.some(
      (action) => hasCustomUndo(action) || (action.resource?.subresource ?? action.workloads) !== undefined,
    )
  )
    return undefined;
  return holdExecutionAndRequeue(deps, OUTER_RUN_POLL_MS, revert, {
    reason: 'InUseByRealRun',
    message: `waiting for the end of execution "${real.name ?? ''}", because this clean-up could undo its work`,
  });
}

/** The parameters of a deleted run are lost, so it is taken to have had those of the drill without `drill.params`. */
function presumeDeletedRuns(
  { caches }: Deps,
  { metadata, status }: DRPlan,
  { snapshot }: ComparedRun,
): ComparedRun[] {
  const history = status?.phase === 'Executed' ? (status.executionHistory ?? []) : [];
  const revertAt = history.findIndex(
    ({ operationType, phase }) => operationType === 'Revert' && phase === 'Succeeded',
  );
  const unreverted = history
    .slice(0, revertAt < 0 ? undefined : revertAt)
    .filter(({ phase }) => phase === 'Succeeded');
  const deleted = [...unreverted, status?.executedBy].find(
    (run) =>
      run !== undefined && caches.executions.get(metadata.namespace, run.name)?.metadata.uid !== run.uid,
  );
  if (deleted === undefined) return [];
  const ofDrill = new Set(snapshot.plan.spec.drill?.params?.map(({ name }) => name));
  const params = snapshot.params.filter(({ name }) => !ofDrill.has(name));
  return (['Planned', 'Emergency'] as const).map((runMode) => ({
    name: deleted.name,
    snapshot: { ...snapshot, runMode, params },
  }));
}

const listOuterPlans = (execution: DRPlanExecution | undefined): string[] =>
  (execution && nestingOf(execution))?.plans ?? [];

/** @param plans the drill's plan and those that it is nested in. The runs that are nested in any of them count too. */
async function listOwnRealRuns(
  { caches, kube }: Deps,
  { metadata: { name: plan, namespace } }: DRPlan,
  plans: readonly string[],
): Promise<CachedExecution[]> {
  const holder = caches.plans.get(namespace, plan)?.status?.currentExecution?.uid;
  const { graph } = caches;
  const runs = [
    ...new Set(
      plans.flatMap((name) => [...graph.ofPlan(namespace, name), ...graph.withinPlan(namespace, name)]),
    ),
  ].filter(isRealRun);
  // The cache may not have the snapshot of a run that has just started.
  const live = await Promise.all(
    runs
      .filter(
        ({ metadata, status, stub }) => !stub && (status?.temporal !== undefined || metadata.uid === holder),
      )
      .map(({ metadata: { name } }) => readLiveExecution(kube, namespace, name)),
  );
  return [
    ...live
      .filter((run) => run !== undefined)
      .filter((run) => run.status?.snapshotRef !== undefined || isOpenRun(run)),
    ...withoutRepeatedRuns(runs.filter(({ stub }) => stub?.hasEffects === true).sort(byNewestStart)),
  ];
}

/** @param writes those of the drill */
async function compare(
  deps: Deps,
  drill: ComparedRun,
  writes: readonly Write[],
  real: CachedExecution,
): Promise<Overlap[]> {
  const found = await readWritesInEffect(deps, real, drill.snapshot.plan.namespace);
  if (found === undefined || (!found.hasSnapshot && real.status?.revertedBy !== undefined)) return [];
  // If the snapshot is lost, every action that writes anything counts.
  return matchDrillWrites(writes, found.hasSnapshot ? found.writes : writes, {
    onOwnObjects: listOnOwnObjects(drill.stageStatuses),
  });
}

const withSkips = (stage: StageInput, inUse: ReadonlyMap<string, string>): StageInput => ({
  ...stage,
  workflows: stage.workflows.map((use, workflow) => ({
    ...use,
    actions: use.actions.map((input, action) => {
      const message = inUse.get(positionOf({ stage: stage.index, workflow, action }));
      return message === undefined
        ? input
        : { ...input, notInDrill: true, skip: { reason: 'SkippedInDrill', message } };
    }),
  })),
});
