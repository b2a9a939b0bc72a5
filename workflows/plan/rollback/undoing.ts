import { workflowInfo } from '@temporalio/workflow';
import type { CancellationScope } from '@temporalio/workflow';
import { isTerminalItem } from '../../../api/core/phase.js';
import type { UndoStageInput } from '../../../api/plan/snapshot/run.js';
import { listActionStatuses } from '../../../api/plan/status-actions.js';
import type { StageStatus } from '../../../api/plan/types.js';
import { isPassive } from '../../../api/plan/undo/action-effect.js';
import { WORK_NOT_UNDONE } from '../../../api/plan/undo/job-work.js';
import { mayUndoStepRun } from '../../../api/plan/undo/effects.js';
import {
  listIrreversiblePositions,
  listUnrevertedPositions,
  listUndonePositions,
  listWorkPositions,
  reportUndoRemainder,
} from '../../../api/plan/undo/report.js';
import { planUndo, positionOf } from '../../../api/plan/undo/undo.js';
import { now } from '../../core/outcome.js';
import type { Cause } from '../../core/outcome.js';
import { isPatched } from '../../core/patches.js';
import { rollbackWorkflowId, WORKFLOW_TYPES } from '../contract.js';
import type { SettledAction } from '../contract/updates.js';
import type { RunContext, RunConclusion } from '../execution/run-context.js';
import type { UndoRemainder } from '../../../api/plan/undo/report.js';
import { OTHER_POD } from '../../../api/plan/undo/undo.js';
import { listStepsToAwait, waitForOldSite } from './old-site.js';

/** Undoes stages one at a time, and stops at the first that fails. */
async function undoStages(
  context: RunContext,
  plan: readonly UndoStageInput[],
  scope: CancellationScope,
  done: (
    undo: UndoStageInput,
    status: StageStatus,
    detail?: 'interrupted' | 'told',
    settled?: SettledAction[],
  ) => void,
): Promise<{ failed?: StageStatus; left: readonly UndoStageInput[] }> {
  const { run, bounds } = context.input;
  const { gate, inputFor } = context.steering;
  for (const [position, undo] of plan.entries()) {
    if (undo.steps.length === 0) continue;
    // Only a Revert can be paused.
    while (run.operation === 'Revert' && gate.isClosed()) await gate.opened();
    if (scope.consideredCancelled) return { left: plan.slice(position) };
    const vouchers = context.vouchers.get(undo.index) ?? context.input.vouchers?.[undo.index];
    const outcome = await scope.run(() =>
      context.runChild({
        type: WORKFLOW_TYPES.stageRollback,
        workflowId: rollbackWorkflowId(workflowInfo().workflowId, undo.index),
        index: undo.index,
        input: {
          run,
          undo,
          ...inputFor(undo.index),
          mirror: context.mirrorOptions(),
          bounds,
          ...(vouchers !== undefined && { vouchers }),
        },
      }),
    );
    const status: StageStatus =
      'interrupted' in outcome
        ? {
            ...undo.status,
            phase: 'Failed',
            reason: scope.consideredCancelled ? 'Cancelled' : 'StageTerminated',
            message: outcome.interrupted,
            completionTime: now(),
          }
        : outcome.status;
    if ('interrupted' in outcome) done(undo, status, 'interrupted', outcome.settled);
    else done(undo, status, outcome.told === true ? 'told' : undefined);
    if (status.phase === 'Failed') return { failed: status, left: plan.slice(position + 1) };
  }
  return { left: [] };
}

/** Runs a Revert, which undoes its target execution (docs/dev/contracts/plans/5-executions.md#revert). */
export async function revert(context: RunContext): Promise<RunConclusion> {
  const { input, stages } = context;
  const { failed, left } = await undoStages(
    context,
    input.undo,
    context.forward,
    (undo, status, detail, settled) => {
      context.settle(undo.index, { ...status, order: context.nextOrder() }, detail, settled);
    },
  );
  const cause: Cause =
    failed === undefined || failed.reason === 'Cancelled'
      ? { reason: 'Cancelled', message: 'not undone: the run was cancelled' }
      : { reason: 'UndoStopped', message: `not undone: undoing stage "${failed.name}" failed before it` };
  for (const undo of left) context.skip(undo.index, cause);
  stages.forEach((status, index) => {
    if (isTerminalItem(status.phase)) return;
    context.skip(index, { reason: 'NothingToUndo', message: 'nothing to undo' });
  });
  if (context.isCancelled() && (failed?.reason === 'Cancelled' || left.length > 0)) {
    return {
      phase: 'Cancelled',
      reason: 'Cancelled',
      message: 'cancelled; create another Revert to undo the remaining actions',
    };
  }
  if (failed !== undefined) {
    return {
      phase: 'Failed',
      reason: 'UndoFailed',
      message: `${failed.message ?? `stage "${failed.name}" was not undone`}; fix the cause and create another Revert, which resumes where this one stopped`,
    };
  }
  return {
    phase: 'Succeeded',
    reason: 'Reverted',
    message: `execution "${input.run.target?.name ?? ''}" was reverted${describeExceptions(stages)}${describeMissedPods(stages)}`,
  };
}

const SKIPPED_UNDO = new Set([
  'SkippedByUser',
  'ConflictSkipped',
  'MayHaveRun',
  'LeftInUse',
  'PartlyRestored',
]);

function describeExceptions(stages: readonly StageStatus[]): string {
  const reasons = listActionStatuses(stages).map(({ reason = '' }) => reason);
  if (reasons.some((reason) => SKIPPED_UNDO.has(reason))) return ', except for the actions that were skipped';
  return reasons.includes(WORK_NOT_UNDONE)
    ? ', except for the work of Jobs and requests without a rollback'
    : '';
}

function describeMissedPods(stages: readonly StageStatus[]): string {
  const missed = listActionStatuses(stages).find(({ reason }) => reason === OTHER_POD);
  return missed === undefined ? '' : `; "${missed.name}": ${missed.message ?? ''}`;
}

/** What an undo within a run has achieved. */
export interface OwnUndo extends UndoRemainder {
  /** The positions that were undone. */
  undone: string[];
  /** The positions and stages whose effects remain. */
  missing: string[];
  /** The positions of the deleted Jobs whose work remains. They are not among `missing`. */
  work: string[];
  /** The positions of actions that have neither an inverse nor a rollback. */
  irreversible: string[];
  undoMayRun?: true;
  /** The stage whose undo failed. */
  failed: StageStatus | undefined;
  /** Why nothing was undone, if the applications of a Failover could not return. */
  blockedBy: string | undefined;
  /** Where removed workloads may still be running. */
  unconfirmed: string[];
  /** Continues a message. Empty if every rollback has reached its pods. */
  missedPods: string;
}

/** Undoing only the other stages could lift a fence while that stage's promotion stays (S5.42). */
const isHeldByTerminatedStage = ({ input, stages }: RunContext): boolean =>
  input.stages.some(
    ({ workflows, index }) =>
      stages[index]?.reason === 'StageTerminated' &&
      workflows.some(({ actions }) =>
        actions.some((action) => action.harmless !== true && action.skip === undefined && !isPassive(action)),
      ),
  ) && isPatched('terminated-stage-holds-undo');

/** Undoes what the run has done. Only a forced cancel stops it. */
export async function undoOwnEffects(context: RunContext, announcement: string): Promise<OwnUndo> {
  context.beginUndo();
  context.announce(announcement);
  const plan = planUndo({
    stages: context.input.stages,
    statuses: context.stages,
    undone: [],
    skip: context.inUse(),
    isFollowed: context.input.run.nesting !== undefined,
    isLost: context.input.run.chain?.lost === true,
  });
  // A terminated stage's effects are recorded in its own history and in status, not here, so only a Revert can undo
  // them.
  const unknown = context.stages.filter((stage) => stage.reason === 'StageTerminated');
  const ended: { index: number; status: StageStatus }[] = [];
  const isHeld = isHeldByTerminatedStage(context);
  const awaited = isHeld ? [] : listStepsToAwait(context, plan);
  const blockedBy = awaited.length === 0 ? undefined : await waitForOldSite(context, awaited);
  if (awaited.length > 0) context.announce(announcement);
  const { failed, left } =
    isHeld || blockedBy !== undefined
      ? { failed: undefined, left: plan }
      : await undoStages(context, plan, context.rollback, ({ index }, status) =>
          ended.push({ index, status }),
        );
  context.announce(undefined);
  const work = ended.flatMap(({ index, status }) => listWorkPositions(index, status));
  const missing = [
    ...plan.flatMap((undo) =>
      undo.steps.length === 0 ? listUnrevertedPositions(undo.index, undo.status) : [],
    ),
    ...left.flatMap((undo) => undo.steps.map((step) => positionOf(step.at))),
    ...ended.flatMap(({ index, status }) => listUnrevertedPositions(index, status)),
    ...unknown.map((stage) => `stage "${stage.name}" (terminated externally; revert this execution)`),
  ];
  const unconfirmed = ended.flatMap(({ status }) =>
    listActionStatuses([status]).flatMap(({ outputs }) => outputs?.stopUnconfirmed ?? []),
  );
  return {
    undone: ended.flatMap(({ index, status }) => listUndonePositions(index, status)),
    missing: missing.filter((position) => !work.includes(position)),
    work,
    // Only its undo shows that a nested plan has such actions.
    irreversible: [
      ...new Set(
        [...plan, ...ended].flatMap(({ index, status }) => listIrreversiblePositions(index, status)),
      ),
    ],
    ...reportUndoRemainder([...ended, ...left]),
    ...(failed !== undefined && mayUndoStepRun([failed]) && { undoMayRun: true }),
    failed,
    blockedBy,
    unconfirmed,
    missedPods: describeMissedPods(ended.map(({ status }) => status)),
  };
}

/** Rolls back a failed run (`onFailure: Rollback`). */
export async function rollBack(
  context: RunContext,
): Promise<Pick<RunConclusion, 'rolledBack' | 'undone' | keyof UndoRemainder | 'undoMayRun'>> {
  const undo = await undoOwnEffects(context, 'rolling back');
  const { undone, unfinishedHooks, undoneElsewhere, undoMayRun, missing, work, failed, unconfirmed } = undo;
  const left = [...missing, ...work.map((position) => `the work of the Jobs of ${position}`)];
  const cause =
    undo.blockedBy === undefined ? '' : `; ${undo.blockedBy}; revert this execution when they can`;
  const list = `not undone: ${left.join(', ')}${undo.missedPods}${cause}`;
  return {
    undone,
    unfinishedHooks,
    undoneElsewhere,
    undoMayRun,
    rolledBack: {
      complete: failed === undefined && left.length === 0,
      ...(failed === undefined && missing.length === 0 && work.length > 0 && { leavesOnlyWork: true }),
      message:
        failed !== undefined
          ? `rollback stopped: ${failed.message ?? failed.name}; ${list}`
          : left.length > 0
            ? list
            : 'everything that the run did was undone',
      ...(unconfirmed.length > 0 && { stopUnconfirmed: unconfirmed }),
    },
  };
}
