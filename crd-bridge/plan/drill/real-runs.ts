/** Keeps a fenced drill, and the revert of one, away from what the real runs of its plan have in effect (O4.10). */
import { isTerminalExecution } from '../../../api/core/phase.js';
import { findOverlaps } from '../../../api/plan/drill/overlap.js';
import type { Overlap } from '../../../api/plan/drill/overlap.js';
import { hasCustomUndo, type ComparedRun } from '../../../api/plan/effects/planned-actions.js';
import { nestingOf } from '../../../api/plan/runs/links.js';
import type { StageInput } from '../../../api/plan/snapshot/run.js';
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import { listEffectPositions } from '../../../api/plan/undo/effects.js';
import { positionOf } from '../../../api/plan/undo/undo.js';
import { KubeError } from '../../../kube/error.js';
import { readLiveExecution } from '../executions.js';
import { rejectStart } from '../start/start-rejected.js';
import type { RunWork } from '../start/work.js';
import type { CachedExecution, DrDeps } from '../types.js';
import { isFencedDrill } from './result.js';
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
  const inUse = new Map<string, string>();
  for (const deleted of presumeDeletedRuns(deps, plan, drill))
    for (const { position, subject } of findOverlaps(drill, deleted))
      inUse.set(
        position,
        `${subject} may be in use by execution "${deleted.name}", which was deleted without a revert`,
      );
  for (const real of await listRealRuns(deps, plan, drill.name)) {
    // A drill itself is refused when it tries to take the lock.
    if (real.status?.snapshotRef === undefined) return work.target === undefined ? work : undefined;
    for (const { position, subject } of await compare(deps, drill, real))
      inUse.set(
        position,
        `${subject} is in use by execution "${real.metadata.name}", which has not been fully reverted`,
      );
  }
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
    input: { ...work.input, stages: work.input.stages.map((stage) => withSkips(stage, inUse)) },
  };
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
    !actions.some((action) => hasCustomUndo(action) || action.resource?.subresource !== undefined)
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

/** Includes the runs of the plans that the drill is nested in, and the runs that are nested in any of these. */
async function listRealRuns(
  { caches, kube }: Deps,
  { metadata: { name: plan, namespace } }: DRPlan,
  drill: string,
): Promise<DRPlanExecution[]> {
  const plans = [plan, ...listOuterPlans(caches.executions.get(namespace, drill))];
  const holder = caches.plans.get(namespace, plan)?.status?.currentExecution?.uid;
  const { graph } = caches;
  const runs = plans.flatMap((name) => [
    ...graph.ofPlan(namespace, name),
    ...graph.withinPlan(namespace, name),
  ]);
  const cached = [...new Set(runs)].filter(
    ({ metadata, spec, status, stub }) =>
      spec.operationType === 'Execute' &&
      spec.runMode !== 'Preview' &&
      !isFencedDrill(status) &&
      (stub?.hasEffects ?? (status?.temporal !== undefined || metadata.uid === holder)),
  );
  const live = await Promise.all(
    cached.map(({ metadata: { name } }) => readLiveExecution(kube, namespace, name)),
  );
  return live
    .filter((one) => one !== undefined)
    .filter(({ status }) => status?.snapshotRef !== undefined || !isTerminalExecution(status?.phase));
}

async function compare(deps: Deps, drill: ComparedRun, real: DRPlanExecution): Promise<Overlap[]> {
  // If the snapshot is lost, every action that writes anything counts.
  const run = await readComparedRun(deps, real);
  return run === undefined && real.status?.revertedBy !== undefined ? [] : findOverlaps(drill, run ?? drill);
}

/** @returns undefined if the execution has no readable snapshot */
export async function readComparedRun(
  { snapshots }: Pick<Deps, 'snapshots'>,
  { metadata: { name, namespace = '' }, status = {} }: DRPlanExecution,
): Promise<ComparedRun | undefined> {
  if (status.snapshotRef === undefined) return undefined;
  const effects = isTerminalExecution(status.phase)
    ? new Set(listEffectPositions(status.stageStatuses, status.undone))
    : undefined;
  try {
    const snapshot = await snapshots.read({ ...status.snapshotRef, namespace });
    return {
      name,
      snapshot,
      includes: effects && ((position) => effects.has(position)),
      stageStatuses: status.stageStatuses,
      isReverted: status.revertedBy !== undefined,
    };
  } catch (error) {
    if (error instanceof KubeError) throw error;
    return undefined;
  }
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
