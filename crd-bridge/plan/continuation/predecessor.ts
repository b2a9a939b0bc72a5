/** Decides whether an execution may be continued (S9.1). Admission and the start share this. */
import { checkContinuable } from '../../../api/plan/continuation.js';
import type { PlanRefusal } from '../../../api/plan/reasons.js';
import { mayHideRollback } from '../../../api/plan/reasons/properties.js';
import type { RunGraph } from '../../../api/plan/runs/graph.js';
import { findSiblings, listFamily, listOpenReverts } from '../../../api/plan/runs/relations.js';
import { MAX_EARLIER_PARTS } from '../../../api/plan/schema/continuation.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import { listPlacedActions } from '../../../api/plan/undo/placed-actions.js';
import { isFencedDrill } from '../drill/result.js';
import { checkTargetNotTerminating } from '../start/revert-target.js';
import { hasOmittedOutcomes } from '../status/size-guard.js';
import type { CachedExecution } from '../types.js';
import { withoutFinally } from '../../../api/plan/progress.js';

export interface Succession {
  execution: DRPlanExecution;
  predecessor: DRPlanExecution;
  plan: DRPlan;
}

export const checkPredecessor = (
  graph: RunGraph<CachedExecution>,
  succession: Succession,
): PlanRefusal | undefined =>
  checkContinuable(succession.predecessor, succession.execution.spec) ??
  checkTargetNotTerminating(succession.predecessor) ??
  checkModes(succession) ??
  checkIsNewest(succession, graph) ??
  checkRecord(succession.predecessor) ??
  checkNestedRuns(succession.predecessor, graph);

function checkModes({ execution: { spec }, predecessor }: Succession): PlanRefusal | undefined {
  const refuse = (field: string, value: string, recorded: string): PlanRefusal => ({
    reason: 'InvalidSpec',
    message: `spec.${field} is ${value}; it must be ${recorded}, as in execution "${predecessor.metadata.name}"`,
  });
  if (spec.mode !== predecessor.spec.mode)
    return refuse('mode', spec.mode ?? 'unset', predecessor.spec.mode ?? 'unset');
  const isCalmer = predecessor.spec.runMode === 'Emergency' && spec.runMode !== 'Emergency';
  return isCalmer ? refuse('runMode', 'Planned', 'Emergency') : undefined;
}

/** A later run or revert may have changed what the predecessor did. */
function checkIsNewest(
  { execution, predecessor, plan }: Succession,
  graph: RunGraph<CachedExecution>,
): PlanRefusal | undefined {
  const { name, namespace, uid } = predecessor.metadata;
  const history = plan.status?.executionHistory ?? [];
  const place = history.findIndex((entry) => entry.uid === uid);
  const runs = graph.ofPlan(namespace, plan.metadata.name);
  const present = runs
    .filter(({ spec, status }) => spec.runMode !== 'Preview' && !isFencedDrill(status))
    .map(({ metadata, spec, status }) => ({
      ...metadata,
      operationType: spec.operationType,
      startTime: status?.startTime,
      mayLackEntry:
        status?.journal !== undefined &&
        (spec.operationType === 'Execute' || spec.revertExecutionRef === name),
    }));
  const since = Date.parse(predecessor.status?.startTime ?? '');
  const isLater = ({ startTime = '' }: { startTime?: string | undefined }): boolean =>
    Date.parse(startTime) > since;
  // A plan that was created again has lost its history, and a takeover can bring one that lacks runs of this site.
  const later =
    place >= 0
      ? [...history.slice(0, place), ...present.filter((one) => one.mayLackEntry && isLater(one))]
      : [...history, ...present].filter(isLater);
  const siblings = findSiblings(graph, predecessor).uids;
  // The clock of another site can make an earlier part look later.
  const own = [execution.metadata, ...(predecessor.status?.continues?.parts ?? [])].map((one) => one.uid);
  const heldBack = runs.filter(({ stub }) => stub?.wasHeldBack === true).map(({ metadata }) => metadata.uid);
  const ignored = new Set([...own, ...siblings, ...heldBack]);
  const newest = later.find((entry) => !ignored.has(entry.uid));
  if (newest === undefined) return undefined;
  const isRevert = newest.operationType === 'Revert';
  const remedy = isRevert ? 'it is a Revert, so finish reverting' : `go on with "${newest.name}"`;
  return {
    reason: 'NotNewest',
    message: `execution "${newest.name}" of the same plan started after "${name}", and only the newest can be continued; ${remedy}, or run the plan again`,
  };
}

const notContinuable = ({ metadata }: DRPlanExecution, why: string): PlanRefusal => ({
  reason: 'NotContinuable',
  message: `execution "${metadata.name}" ${why}; revert it, then run the plan again`,
});

function checkRecord(predecessor: DRPlanExecution): PlanRefusal | undefined {
  const { status = {} } = predecessor;
  if (hasOmittedOutcomes(status))
    return notContinuable(predecessor, 'was too large to keep its outputs in status');
  return (status.continues?.parts.length ?? 0) < MAX_EARLIER_PARTS
    ? undefined
    : notContinuable(predecessor, `ends a chain of ${MAX_EARLIER_PARTS} continuations, which is the limit`);
}

function checkNestedRuns(
  predecessor: DRPlanExecution,
  graph: RunGraph<CachedExecution>,
): PlanRefusal | undefined {
  const kept = listPlacedActions(predecessor.status?.stageStatuses ?? []).flatMap(({ status }) =>
    status.phase === 'Succeeded' ? (status.outputs?.planExecutionRef ?? []) : [],
  );
  const { namespace } = predecessor.metadata;
  const earlierParts = kept.flatMap((link) => graph.find(namespace, link)?.status?.continues?.parts ?? []);
  const family = listFamily(graph, namespace, [...kept, ...earlierParts], 'chain');
  // The success does not rest on an attempt that failed and was rolled back, or on what that attempt contains.
  const rolledBack = family.flatMap(({ metadata, status, stub }) =>
    status?.phase !== 'Succeeded' && stub?.hasUndoBegun === true ? metadata : [],
  );
  const discarded = new Set(listFamily(graph, namespace, rolledBack, 'chain'));
  const undone = family
    .filter((one) => !discarded.has(one) && one.status?.phase === 'Succeeded')
    .find((one) => one.stub?.hasUndoBegun === true || listOpenReverts(graph, one).length > 0);
  return (
    undone &&
    notContinuable(
      predecessor,
      `has a nested execution "${undone.metadata.name}" that has been undone at least in part`,
    )
  );
}

/** Status shows a rollback only once it has ended. */
export function checkUnseenRollback(
  { execution, predecessor }: Succession,
  { plan }: Snapshot,
): PlanRefusal | undefined {
  const { phase, reason = '', stageStatuses = [] } = predecessor.status ?? {};
  if (plan.spec.onFailure !== 'Rollback') return undefined;
  const hasStopped = withoutFinally(stageStatuses).some(
    (stage, index) =>
      stage.phase === 'Failed' &&
      stage.reason !== 'Cancelled' &&
      (plan.spec.stages[index]?.failurePolicy ?? plan.spec.failurePolicy) !== 'Continue',
  );
  if (phase === 'Running' && hasStopped)
    return {
      reason: 'NotContinuable',
      message: `execution "${predecessor.metadata.name}" is rolling back; wait for its end, or run the plan with --preempt`,
    };
  if (!mayHideRollback(reason) || execution.spec.force === true) return undefined;
  return {
    reason: 'MayHaveRolledBack',
    message: `execution "${predecessor.metadata.name}" has onFailure: Rollback and ended with ${reason}, so it may have undone actions that its status shows as done; check their targets, then continue with --force (spec.force)`,
  };
}
