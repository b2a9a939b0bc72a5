/**
 * Stops a fenced drill when a real run of another plan writes the same targets, and names the actions that its clean-up
 * must leave (O4.11). The real run's start does so first. The drill's plan repeats it from stored state, which also covers
 * a crash, and the runs of other namespaces, which count only once they have recorded a write.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { listDrillWrites, type Overlap } from '../../../api/plan/drill/overlap.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import { nameWithin } from '../../../api/plan/effects/ends.js';
import { isRealRun } from '../../../api/plan/effects/recorded.js';
import { listWrites, type Write } from '../../../api/plan/effects/writes.js';
import { runWorkflowId } from '../../../api/plan/naming.js';
import { isOpenRun, startedAt } from '../../../api/plan/runs/links.js';
import { endedAt } from '../../../api/plan/effects/write-index.js';
import type { ActionStatus, DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import { classifyEffect } from '../../../api/plan/undo/action-effect.js';
import { listPlacedActions } from '../../../api/plan/undo/placed-actions.js';
import { positionOf } from '../../../api/plan/undo/undo.js';
import { readSnapshot } from '../effects/load.js';
import type { CachedExecution, DrDeps } from '../types.js';
import {
  describeOtherPlanRun,
  findOtherPlanOverlaps,
  isProtectedFrom,
  listOtherPlansRuns,
  matchOtherPlanWrites,
} from './other-plans.js';
import { RECHECK_MS } from './preempt.js';
import { warningEvent } from '../../../api/core/warning.js';

type Deps = Pick<DrDeps, 'caches' | 'cluster' | 'events' | 'kube' | 'log' | 'runs' | 'snapshots'>;

/** A running drill, or the revert of one, with the writes that it has made or may yet make. */
interface OpenDrill {
  execution: CachedExecution;
  snapshot: Snapshot;
  writes: Write[];
  statuses: Map<string, ActionStatus>;
}

/** After this time the real run starts, and the drill is stopped alongside it. */
const MAX_START_DELAY_MS = 1_000;

/** Costs nothing unless a drill is running in the namespace, and never fails. */
export async function stopOverlappingDrills(
  deps: Deps,
  real: DRPlanExecution,
  snapshot: Snapshot,
): Promise<void> {
  const drills = listOpenDrills(deps.caches).filter(
    ({ metadata, spec }) =>
      metadata.namespace === real.metadata.namespace && spec.planRef !== real.spec.planRef,
  );
  if (drills.length === 0 || !isRealRun(real)) return;
  let writes: Write[] | undefined;
  const stop = async (execution: CachedExecution): Promise<void> => {
    const drill = await readOpenDrill(deps, execution);
    if (drill === undefined || !isProtectedFrom(drill.snapshot, real)) return;
    writes ??= listWrites({ name: real.metadata.name, snapshot });
    await stopDrill(deps, drill, real, matchOtherPlanWrites(drill.snapshot, drill.writes, writes));
  };
  const stopping = Promise.all(drills.map(stop)).catch((error: unknown) => {
    const { namespace, name } = real.metadata;
    deps.log.warn(
      { namespace, name, err: error },
      'could not compare a starting run with the running drills',
    );
  });
  await Promise.race([stopping, sleep(MAX_START_DELAY_MS, undefined, { ref: false })]);
}

/** @returns the requeue delay in milliseconds, or undefined for no requeue */
export async function giveWayToOtherPlans(
  deps: Deps,
  { metadata, status }: DRPlan,
): Promise<number | undefined> {
  const link = status?.currentDrill;
  const execution = link && deps.caches.graph.find(metadata.namespace, link);
  const drill = execution && isOpenRun(execution) ? await readOpenDrill(deps, execution) : undefined;
  if (drill === undefined) return undefined;
  const since = startedAt(drill.execution);
  let delay: number | undefined;
  for (const real of listOtherPlansRuns(deps, drill.snapshot, drill.writes, [metadata.name])) {
    if (!isOpenRun(real) && endedAt(real) < since) continue;
    const overlaps = await findOtherPlanOverlaps(deps, drill.snapshot, drill.writes, real, since);
    // The drill skips what it knew of at its start, but its status shows that only once it has reached the action.
    const mayBeKnown = real.metadata.namespace === metadata.namespace && startedAt(real) < since;
    const hasBegun = ({ position }: Overlap): boolean => drill.statuses.get(position)?.phase !== 'Pending';
    if (mayBeKnown && !overlaps.some(hasBegun) && (await willSkip(deps, drill, overlaps))) continue;
    if ((await stopDrill(deps, drill, real, overlaps)) === 'notRunning') delay = RECHECK_MS.notRunning;
  }
  return delay;
}

/** A real run can start between the drill's checks and its start, so only the drill's input shows what it knew. */
async function willSkip(
  { runs }: Deps,
  { execution }: OpenDrill,
  overlaps: readonly Overlap[],
): Promise<boolean> {
  const { workflowId, runId } = execution.status?.temporal ?? {};
  if (overlaps.length === 0 || workflowId === undefined || execution.spec.operationType === 'Revert')
    return true;
  const { stages = [] } = (await runs.input(workflowId, runId)) ?? {};
  const performed = stages.flatMap(({ index: stage, workflows }) =>
    workflows.flatMap(({ actions }, workflow) =>
      actions.flatMap(({ skip }, action) =>
        skip === undefined ? positionOf({ stage, workflow, action }) : [],
      ),
    ),
  );
  return !overlaps.some(({ position }) => performed.includes(position));
}

/** The fenced drills that are running, and the reverts of their leftovers. */
export const listOpenDrills = ({ writes, plans }: DrDeps['caches']): CachedExecution[] =>
  writes
    .listOtherOpen()
    .filter(
      ({ metadata, spec }) =>
        plans.get(metadata.namespace, spec.planRef)?.status?.currentDrill?.uid === metadata.uid,
    );

async function readOpenDrill(deps: Deps, execution: CachedExecution): Promise<OpenDrill | undefined> {
  const snapshot = await readSnapshot(deps, execution);
  if (snapshot === undefined) return undefined;
  const { metadata, spec, status: { stageStatuses = [] } = {} } = execution;
  const statuses = new Map(
    listPlacedActions(stageStatuses).map(({ position, status }) => [position, status]),
  );
  const isRevert = spec.operationType === 'Revert';
  const writes = listDrillWrites({
    name: spec.revertExecutionRef ?? metadata.name,
    snapshot,
    stageStatuses: isRevert ? undefined : stageStatuses,
    includes(position) {
      const status = statuses.get(position);
      return status?.phase !== 'Skipped' || classifyEffect(status) !== 'None';
    },
  });
  return { execution, snapshot, writes, statuses };
}

/** The drill ignores a request that adds nothing, so this can be repeated. */
async function stopDrill(
  { cluster, events, runs }: Deps,
  { execution }: OpenDrill,
  real: DRPlanExecution,
  overlaps: readonly Overlap[],
): Promise<'accepted' | 'notRunning' | undefined> {
  if (overlaps[0] === undefined) return undefined;
  const { namespace = 'default', name, uid = '' } = execution.metadata;
  const realName = nameWithin(namespace, real);
  const reason = `${describeOtherPlanRun(namespace, real)} uses ${overlaps[0].subject}`;
  const sent = await runs.signalCancel(runWorkflowId({ cluster, namespace, name, uid }), {
    via: 'Preemption',
    reason,
    ...(realName !== undefined && { requestedBy: `DRPlanExecution ${namespace}/${realName}` }),
    leave: overlaps.map(({ position }) => position),
  });
  if (sent === 'accepted')
    events.record(execution, {
      type: warningEvent('DrillOverlap'),
      reason: 'DrillOverlap',
      action: 'Execute',
      message: `${reason}, so the drill stops and its clean-up leaves that target; a request that it has already sent can still arrive`,
      key: real.metadata.uid,
    });
  return sent;
}
