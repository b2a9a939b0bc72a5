import { findOverlaps } from '../../../api/plan/drill/overlap.js';
import type { ComparedRun } from '../../../api/plan/effects/planned-actions.js';
import { runWorkflowId } from '../../../api/plan/naming.js';
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import { listPlacedActions } from '../../../api/plan/undo/placed-actions.js';
import type { CachedExecution, DrDeps } from '../types.js';
import { readSnapshot, toComparedRun } from '../effects/load.js';
import { API_VERSION } from '../../../api/core/group.js';
import { warningEvent } from '../../../api/core/warning.js';

/** Delay before checking that a drill has reported the cancel, or that a run which was still starting now runs. */
export const RECHECK_MS = { accepted: 5000, notRunning: 500 };

type Deps = Pick<DrDeps, 'caches' | 'cluster' | 'events' | 'kube' | 'runs' | 'snapshots'>;

/**
 * Cancels a fenced drill while a real run holds the plan, and names the actions that its clean-up must leave (O4.6).
 * The real run's start calls it first. It depends only on stored state, so the next reconcile repeats it after a crash.
 *
 * @param starting the real run, if its status does not name its snapshot yet
 * @returns the requeue delay in milliseconds, or undefined for no requeue
 */
export async function preemptDrill(
  deps: Deps,
  { metadata: { namespace = 'default' }, status }: DRPlan,
  starting?: ComparedRun,
): Promise<number | undefined> {
  const { caches, cluster, runs } = deps;
  const realName = starting?.name ?? status?.currentExecution?.name;
  const { name = '', uid } = status?.currentDrill ?? {};
  if (realName === undefined || uid === undefined) return undefined;
  const [drill, holder] = [
    caches.executions.get(namespace, name),
    caches.executions.get(namespace, realName),
  ];
  if (drill?.status?.snapshotRef === undefined || (starting ?? holder?.status?.snapshotRef) === undefined)
    return RECHECK_MS.notRunning;
  const leave = await listPositionsToLeave(
    deps,
    drill,
    starting ?? (holder && (await readComparedRun(deps, holder))),
  );
  // A revert of leftovers only cleans up, as a cancelled drill would.
  const isCleaningUp = drill.spec.operationType === 'Revert' || drill.status.cancelRequest !== undefined;
  if (isCleaningUp && leave.length === 0) return undefined;
  if (starting && holder && leave.length > 0 && drill.status.waitingFor !== 'Hold')
    deps.events.record(holder, {
      type: warningEvent('DrillOverlap'),
      reason: 'DrillOverlap',
      action: 'Execute',
      message: `drill "${name}" uses the same targets and is being stopped; a request that it has already sent can arrive after this run's, so check them afterwards`,
      key: uid,
    });
  const sent = await runs.signalCancel(runWorkflowId({ cluster, namespace, name, uid }), {
    via: 'Preemption',
    reason: `execution "${realName}" of the same plan has started`,
    requestedBy: `DRPlanExecution ${namespace}/${realName}`,
    ...(leave.length > 0 && { leave }),
  });
  return isCleaningUp && sent === 'accepted' ? undefined : RECHECK_MS[sent];
}

async function listPositionsToLeave(
  deps: Deps,
  drill: CachedExecution,
  real: ComparedRun | undefined,
): Promise<string[]> {
  const own = await readComparedRun(deps, drill);
  const actions = listPlacedActions(drill.status?.stageStatuses ?? []);
  const isRevert = drill.spec.operationType === 'Revert';
  const target = {
    apiVersion: API_VERSION,
    kind: 'DRPlanExecution',
    namespace: drill.metadata.namespace,
    name: drill.spec.revertExecutionRef ?? '',
  };
  const executed = isRevert ? await deps.kube.get<DRPlanExecution>(target) : drill;
  const shared =
    own &&
    real &&
    new Set(
      findOverlaps({ ...own, stageStatuses: executed?.status?.stageStatuses }, real).map(
        ({ position }) => position,
      ),
    );
  return actions
    .filter(
      ({ position, status }) => shared?.has(position) !== false && !(isRevert && status.phase === 'Skipped'),
    )
    .map(({ position }) => position);
}

async function readComparedRun(deps: Deps, run: DRPlanExecution): Promise<ComparedRun | undefined> {
  const snapshot = await readSnapshot(deps, run);
  return snapshot && toComparedRun(run, snapshot);
}

/** The UIDs of the drills whose objects may still exist. */
export const listUncleanedDrills = (
  { metadata, status }: DRPlan,
  { executions }: DrDeps['caches'],
): string[] =>
  (status?.drillHistory ?? []).flatMap(({ name, uid, cleanedUp }) => {
    if (uid === undefined || (cleanedUp !== false && uid !== status?.currentDrill?.uid)) return [];
    const drill = executions.get(metadata.namespace, name);
    return (drill?.metadata.uid === uid ? drill.stub?.origin : undefined) ?? uid;
  });
