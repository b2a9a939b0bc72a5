/** Keeps a fenced drill, and the revert of one, away from what the real runs of its plan have in effect (O4.10). */
import { API_VERSION } from '../../../api/core/group.js';
import { isTerminalExecution } from '../../../api/core/phase.js';
import { findOverlaps } from '../../../api/plan/drill/overlap.js';
import type { ComparedRun, Overlap } from '../../../api/plan/drill/overlap.js';
import type { StageInput } from '../../../api/plan/snapshot/run.js';
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import { listEffectPositions } from '../../../api/plan/undo/effects.js';
import { positionOf } from '../../../api/plan/undo/undo.js';
import { KubeError } from '../../../kube/error.js';
import { rejectStart } from '../start/start-rejected.js';
import type { RunWork } from '../start/work.js';
import type { DrDeps } from '../types.js';
import { isFencedDrill } from './result.js';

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
  for (const real of await listRealRuns(deps, plan)) {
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
    const skips = blocked.map((at) => `--skip ${at}`).join(' ');
    return rejectStart(
      'InUseByRealRun',
      `${inUse.get(blocked[0])}; revert that execution first, or leave its objects with: drover revert ${drill.name} ${skips}`,
    );
  }
  return {
    ...work,
    input: { ...work.input, stages: work.input.stages.map((stage) => withSkips(stage, inUse)) },
  };
}

async function listRealRuns(
  { caches, kube }: Deps,
  { metadata: { name: plan, namespace } }: DRPlan,
): Promise<DRPlanExecution[]> {
  const holder = caches.plans.get(namespace, plan)?.status?.currentExecution?.uid;
  const cached = caches.executions
    .list()
    .filter(
      ({ metadata, spec, status, stub }) =>
        metadata.namespace === namespace &&
        spec.planRef === plan &&
        spec.operationType === 'Execute' &&
        spec.runMode !== 'Preview' &&
        !isFencedDrill(status) &&
        (stub?.hasEffects ?? (status?.temporal !== undefined || metadata.uid === holder)),
    );
  // The cache drops the stages of finished executions.
  const live = await Promise.all(
    cached.map(({ metadata: { name } }) =>
      kube.get<DRPlanExecution>({ apiVersion: API_VERSION, kind: 'DRPlanExecution', namespace, name }),
    ),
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
