/** Rules for which execution a Revert may target (S5.45). */
import { isTerminalExecution } from '../../../api/core/phase.js';
import { asWarning, type Warning } from '../../../api/core/warning.js';
import { originalNameOf } from '../../../api/plan/runs/copy-name.js';
import { traitsOf } from '../../../api/plan/actions/traits.js';
import { checkRunRelease } from '../../../api/plan/continuation.js';
import { isSkipAllRevert } from '../../../api/plan/effects/skip-all.js';
import type { PlanRefusal } from '../../../api/plan/reasons.js';
import { mayLackLaterRuns } from '../../../api/plan/reasons/properties.js';
import type { RunGraph } from '../../../api/plan/runs/graph.js';
import { findSiblings, listFamily, listNestingLevels } from '../../../api/plan/runs/relations.js';
import type { ActionStatus, DRPlanExecution, ExecutionRecord } from '../../../api/plan/types.js';
import type { CachedExecution } from '../types.js';
import { hasDrillLeftovers, isFencedDrill } from '../drill/result.js';
import {
  byNewestStart,
  findParentReference,
  listPartLinks,
  nestingOf,
  startedAt,
} from '../../../api/plan/runs/links.js';
import {
  listUnobservedPositions,
  mayDeleteKept,
  mayHaveUnobserved,
  hasEffects,
} from '../../../api/plan/undo/effects.js';
import { listPlacedActions, type PlacedAction } from '../../../api/plan/undo/placed-actions.js';
import { formatActions } from '../../../api/plan/undo/revert-choices.js';
import { findsOwnEffect } from '../../../api/plan/undo/undo.js';

/**
 * Checks the rules that need only the two objects. The caller must determine what is left to undo.
 *
 * @param hasAttempts earlier attempts remain, at which a revert of the target may have stopped
 */
export function checkRevertTarget(
  revert: DRPlanExecution,
  target: DRPlanExecution | undefined,
  graph?: RunGraph<DRPlanExecution>,
  hasAttempts = false,
): PlanRefusal | undefined {
  const name = revert.spec.revertExecutionRef;
  if (name === undefined || name === '') {
    return {
      reason: 'InvalidSpec',
      message: 'spec.revertExecutionRef is empty; specify the execution to revert',
    };
  }
  if (target === undefined) {
    const [copy] = graph?.copiesOf(revert.metadata.namespace, originalNameOf(name)).sort(byNewestStart) ?? [];
    const advice =
      copy === undefined
        ? 'specify one that exists'
        : `specify the copy that was kept when it was deleted: "${copy.metadata.name}"`;
    return {
      reason: 'TargetNotFound',
      message: `there is no DRPlanExecution "${name}" in namespace "${revert.metadata.namespace}"; a revert needs the execution that it undoes, so ${advice}`,
    };
  }
  const { spec, status } = target;
  if (spec.planRef !== revert.spec.planRef) {
    return {
      reason: 'TargetOfAnotherPlan',
      message: `execution "${name}" ran plan "${spec.planRef}", not "${revert.spec.planRef}"; set spec.planRef to its plan`,
    };
  }
  if (spec.operationType !== 'Execute') {
    return {
      reason: 'TargetNotAnExecute',
      message: `execution "${name}" is a ${spec.operationType}; only an Execute can be reverted (to redo what it undid, create a new Execute)`,
    };
  }
  if (!isTerminalExecution(status?.phase)) {
    return {
      reason: 'TargetNotFinished',
      message: `execution "${name}" is ${status?.phase ?? 'Pending'}; cancel it or wait for it to finish`,
    };
  }
  if (revert.spec.runMode === 'Drill' && spec.runMode !== 'Drill' && spec.runMode !== 'Preview') {
    return {
      reason: 'DrillNotFenced',
      message: `spec.runMode is Drill, but execution "${name}" was a real run, so its revert would change the real targets; remove spec.runMode`,
    };
  }
  const hasDoubts = revert.spec.undoUnknown === true && mayHaveUnobserved(status);
  const deletesKept = mayDeleteKept(revert.spec.accept, status);
  const hasMore = hasDoubts || hasAttempts || deletesKept;
  if (status?.revertedBy !== undefined && !hasMore) {
    return {
      reason: 'AlreadyReverted',
      message: `execution "${name}" was already reverted by "${status.revertedBy.name}"`,
    };
  }
  if (spec.runMode === 'Preview' || (isFencedDrill(status) && !hasDrillLeftovers(status) && !deletesKept)) {
    const what =
      spec.runMode === 'Preview' ? 'a preview, which changes nothing' : 'a fenced drill that has cleaned up';
    return { reason: 'NothingToUndo', message: `execution "${name}" is ${what}` };
  }
  if (status?.snapshotRef === undefined) {
    return {
      reason: 'NoSnapshot',
      message: `execution "${name}" has no snapshot of what it ran (another controller ran it, or it never started), so it cannot be undone automatically`,
    };
  }
  return checkRunRelease(target);
}

/** An execution whose successor has been deleted has its own effects again. */
export const isWorthReverting = ({ status }: DRPlanExecution): boolean =>
  status?.phase === 'Succeeded' || hasEffects({ ...status, continuedBy: undefined });

/** The names of the executions within this one, at any depth, that have actions which may have run. */
export const listUnobservedNestedRuns = (run: DRPlanExecution, graph: RunGraph<CachedExecution>): string[] =>
  listFamily(graph, run.metadata.namespace, listPartLinks(run), 'chain')
    .filter(({ metadata, stub }) => metadata.uid !== run.metadata.uid && stub?.hasUnobserved === true)
    .map(({ metadata }) => metadata.name);

/** Undoing only the earlier actions can, for example, enable a second writer. */
export function warnAboutUnobserved(
  { spec }: DRPlanExecution,
  target: DRPlanExecution | undefined,
  graph: RunGraph<CachedExecution>,
): Warning[] {
  if (target === undefined) return [];
  const positions = new Set(listUnobservedPositions(target.status));
  const all = listPlacedActions(target.status?.stageStatuses ?? []);
  const actions = all.filter(({ position }) => positions.has(position));
  const warn = (why: string, some: readonly PlacedAction[]): Warning[] =>
    some.length === 0 ? [] : [asWarning('MayHaveRun', `MayHaveRun: ${why}: ${formatActions(some)}`)];
  const mayBeRetried = ({ type, phase }: ActionStatus): boolean =>
    type === 'Plan' && phase === 'Failed' && mayLackLaterRuns(target.status?.reason);
  const left = warn(
    'these may have run or been retried, which not even --undo-unknown undoes without a rollback, so check their targets first',
    all.filter(
      ({ position, status }) => (positions.has(position) && losesInverse(status)) || mayBeRetried(status),
    ),
  );
  if (spec.undoUnknown === true) return left;
  const why = 'not undone without --undo-unknown (spec.undoUnknown), although they may have run';
  return [
    ...warn(why, actions),
    ...listUnobservedNestedRuns(target, graph).map((name) =>
      asWarning('MayHaveRun', `MayHaveRun: ${why}: actions of the nested execution "${name}"`),
    ),
    ...left,
  ];
}

/** Its type has an automatic undo, which the user expects, but which needs a record of the action. */
const losesInverse = (status: ActionStatus): boolean =>
  traitsOf(status.type ?? '').noInverse === undefined && !findsOwnEffect(status);

/** Rejects a target that is being deleted, because its saved undo data is deleted with it. */
export function checkTargetNotTerminating({ metadata }: DRPlanExecution): PlanRefusal | undefined {
  if (metadata.deletionTimestamp === undefined) return undefined;
  return {
    reason: 'TargetBeingDeleted',
    message: `execution "${metadata.name}" is being deleted together with its saved undo data; undo its remaining changes manually`,
  };
}

/** Rejects a revert that is out of order, because it would undo changes that a newer run depends on. */
export function checkTargetIsNewest(
  revert: DRPlanExecution,
  target: DRPlanExecution,
  graph: RunGraph<CachedExecution>,
  history: readonly ExecutionRecord[] = [],
): PlanRefusal | undefined {
  const { namespace } = target.metadata;
  const { continuedBy: successor, revertedBy, reversedBy } = target.status ?? {};
  // A revert that gets this far, with undoUnknown, accept or earlier attempts, would undo every skipped action.
  const earlier = isSkipAllRevert(revert.spec) ? undefined : revertedBy && graph.find(namespace, revertedBy);
  if (earlier !== undefined && earlier.metadata.uid !== revert.metadata.uid && isSkipAllRevert(earlier.spec))
    return {
      reason: 'AlreadyReverted',
      message: `the effects of execution "${target.metadata.name}" were ended for good by "${earlier.metadata.name}"; undo them by hand`,
    };
  if (
    successor !== undefined &&
    (revert.spec.force !== true || graph.find(namespace, successor) !== undefined)
  )
    return {
      reason: 'AlreadyContinued',
      message: `execution "${target.metadata.name}" was continued by "${successor.name}"; revert that execution, which undoes both, or if it has been deleted, set spec.force: true`,
    };
  if (revert.spec.force === true || isFencedDrill(target.status)) return undefined;
  if (reversedBy !== undefined && !isPartOfForcedRevert(revert, target, graph))
    return {
      reason: 'AlreadyReversed',
      message: `execution "${target.metadata.name}" was reversed by "${reversedBy.name}", so a revert would restore values from before both runs; to do that anyway, pass --force (spec.force)`,
    };
  const since = startedAt(target);
  const siblings = findParentReference(revert) && findSiblings(graph, target);
  const present = graph
    .unrevertedOfPlan(namespace, target.spec.planRef)
    .filter(
      (other) =>
        other.metadata.uid !== target.metadata.uid &&
        !(siblings?.isContinued === true && siblings.uids.has(other.metadata.uid)) &&
        hasEndedWithEffects(other, history),
    )
    .map((other) => ({ name: other.metadata.name, at: startedAt(other), why: PRESENT }));
  const deleted = history
    .filter(
      ({ name, uid, operationType, phase }) =>
        uid !== undefined &&
        uid !== target.metadata.uid &&
        graph.find(namespace, { name, uid }) === undefined &&
        operationType === 'Execute' &&
        phase === 'Succeeded' &&
        !history.some((entry) => entry.revertOf === uid && entry.phase === 'Succeeded'),
    )
    .map(({ name, startTime }) => ({ name, at: Date.parse(startTime ?? ''), why: DELETED }));
  // Report the newest one, which must be reverted first.
  const [newest] = [...present, ...deleted].filter(({ at }) => at > since).sort((a, b) => b.at - a.at);
  return newest && notNewest(newest.name, newest.why);
}

/** The plan records the end of a run, and frees its lock, before the run's own status shows it. */
function hasEndedWithEffects(
  { metadata, status, stub }: CachedExecution,
  history: readonly ExecutionRecord[],
): boolean {
  if (isTerminalExecution(status?.phase)) return stub?.hasEffects ?? false;
  const phase = history.find(({ uid }) => uid === metadata.uid)?.phase;
  return phase === 'Succeeded' || (isTerminalExecution(phase) && hasEffects(status ?? {}));
}

/** The revert of the outer run has needed `force`, if that run is reversed too. */
const isPartOfForcedRevert = (
  revert: DRPlanExecution,
  target: DRPlanExecution,
  graph: RunGraph<DRPlanExecution>,
): boolean =>
  nestingOf(revert) !== undefined &&
  listNestingLevels(graph, target, 'chain')[0]?.outer?.status?.reversedBy !== undefined;

const PRESENT = 'ran later and has not been reverted';
const DELETED = 'ran later and was not reverted, but it has been deleted and can no longer be reverted';

const notNewest = (name: string, why: string): PlanRefusal => ({
  reason: 'NotNewest',
  message: `execution "${name}" of the same plan ${why}; revert it first if possible, or set spec.force: true`,
});
