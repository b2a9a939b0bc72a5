/** The rules for continuing a run that clients and the bridge share (S9). Workflow code imports this file. */
import { isTerminalExecution } from '../core/phase.js';
import { RELEASE_REVISION } from '../core/release.js';
import { formatTruncatedList } from '../core/text.js';
import { isSkipAllRevert } from './effects/skip-all.js';
import type { PlanRefusal, Reason } from './reasons.js';
import { DECISION_NEEDED, TOLERATED } from './reasons/properties.js';
import type { ActionAddress } from './snapshot/run.js';
import type { DRPlanExecution, DRPlanExecutionSpec } from './types.js';
import { listPlacedActions } from './undo/placed-actions.js';
import { positionOf } from './undo/undo.js';

/** The failure of an action whose earlier effect cannot be found. */
export const decisionNeeded = (
  { run, at }: { run: { name: string }; at: ActionAddress },
  cause: string,
): PlanRefusal => ({
  reason: DECISION_NEEDED,
  message: `${cause}; check its target, then run "drover continue ${run.name} --reason TEXT" with --repeat ${positionOf(at)} or --skip ${positionOf(at)}`,
});

/** The flags that decide about these actions, to follow a printed command. */
export const describeChoices = (positions: readonly string[]): string =>
  `${positions.map((at) => `--repeat ${at}`).join(' ')} or ${positions.map((at) => `--skip ${at}`).join(' ')}${positions.length > 1 ? ', or one of the two for each' : ''}`;

/** A newer release may have recorded effects and safeguards that this one would ignore (S8.21). */
export function checkRunRelease({ metadata, status }: DRPlanExecution): PlanRefusal | undefined {
  const revision = status?.temporal?.revision ?? RELEASE_REVISION;
  if (revision <= RELEASE_REVISION) return undefined;
  return {
    reason: 'SnapshotUnreadable',
    message: `execution "${metadata.name}" was run by a newer release of Drover (revision ${revision}; this release knows ${RELEASE_REVISION}); use that release`,
  };
}

/** Admission returns the outline of a continuation as warnings that begin with these words and a colon. */
export const OUTLINE_LABELS = ['kept', 'runs', 'unknown', 'repeats', 'skips', 'checked', 'undone'] as const;

/** Separates the outline from the other warnings of admission. */
export function splitOutline<Text extends string>(
  answers: readonly Text[],
): {
  outline: { label: string; value: string }[];
  warnings: Text[];
} {
  const labelOf = (answer: string): string | undefined =>
    OUTLINE_LABELS.find((label) => answer.startsWith(`${label}: `));
  return {
    outline: answers.flatMap((answer) => {
      const label = labelOf(answer);
      return label === undefined ? [] : { label, value: answer.slice(`${label}: `.length) };
    }),
    warnings: answers.filter((answer) => labelOf(answer) === undefined),
  };
}

/** Whether an execution departs from what the plan's author wrote. It then needs a reason and the verb `override`. */
export function needsOverride(spec: DRPlanExecutionSpec): boolean {
  const { continueExecutionRef, repeatActions = [], skipActions = [], params = [], force, preempt } = spec;
  const isChanged = force === true || [...repeatActions, ...skipActions, ...params].length > 0;
  return preempt === true || isSkipAllRevert(spec) || (continueExecutionRef !== undefined && isChanged);
}

/** Even an undo that failed at its first step may have changed something. */
export const hasUndoBegun = ({ status = {} }: DRPlanExecution): boolean =>
  status.revertedBy !== undefined ||
  (status.undone ?? []).length > 0 ||
  (status.conditions ?? []).some(({ type }) => type === 'RolledBack' || type === 'FullyReverted');

const MAX_LISTED = 10;

/** Returns why an execution cannot be continued, as far as the execution itself shows. */
export function checkContinuable(
  execution: DRPlanExecution,
  request: Pick<DRPlanExecutionSpec, 'preempt' | 'repeatActions' | 'skipActions'> = {},
): PlanRefusal | undefined {
  const { preempt = false, repeatActions = [], skipActions = [] } = request;
  const { metadata, spec, status = {} } = execution;
  const refuse = (why: string, reason: Reason = 'NotContinuable'): PlanRefusal => ({
    reason,
    message: `execution "${metadata.name}" ${why}`,
  });
  if (spec.operationType === 'Revert')
    return refuse(`is a Revert; to resume it, revert "${spec.revertExecutionRef ?? ''}" again`);
  if (spec.runMode === 'Drill' || spec.runMode === 'Preview')
    return refuse(`is a ${spec.runMode}, and only a real run can be continued; start a new one`);
  // A continuation is not checked, so it would get past the refusal.
  if (status.reason === 'Refused') return refuse('was refused before its first write; run the plan again');
  if (status.continuedBy !== undefined)
    return refuse(
      `was already continued by "${status.continuedBy.name}"; continue that execution instead`,
      'AlreadyContinued',
    );
  if (status.reversedBy !== undefined)
    return refuse(
      `was reversed by "${status.reversedBy.name}", so its remaining steps would work against that run`,
    );
  if (status.phase === 'Succeeded' && !hasUndoBegun(execution)) {
    const actions = listPlacedActions(status.stageStatuses ?? []);
    const tolerated = actions.filter((action) => action.status.reason === TOLERATED);
    if (tolerated.length === 0)
      return refuse(
        actions.some((action) => action.status.type === 'Plan')
          ? `has succeeded, and owes no step itself; "drover explain ${metadata.name}" names the nested executions that do`
          : 'has succeeded, so nothing is left to continue',
      );
    // The decisions of a preemption were made while the run was still going.
    if (preempt || repeatActions.length + skipActions.length === 0)
      return refuse(
        `has succeeded, but has tolerated the failure of ${formatTruncatedList(
          tolerated.map(({ path }) => path),
          MAX_LISTED,
        )}; run "drover continue ${metadata.name} --reason TEXT" with --repeat ACTION to do such a step now, or with --skip ACTION if it was done by hand`,
      );
  }
  if (!isTerminalExecution(status.phase) && !preempt)
    return refuse(
      `is ${status.phase ?? 'Pending'}; cancel it first, or in an Emergency take over with --preempt (spec.preempt)`,
      'TargetNotFinished',
    );
  if (hasUndoBegun(execution))
    return refuse(
      'has been undone at least in part; finish its revert if necessary, then run the plan again',
    );
  if (status.snapshotRef !== undefined) return checkRunRelease(execution);
  const { continueExecutionRef: earlier } = spec;
  return refuse(
    `has no recorded run; ${earlier === undefined ? 'run the plan' : `continue "${earlier}"`} instead`,
  );
}

/** The spec that continues an execution without a change. */
export const buildContinuationSpec = ({ metadata, spec }: DRPlanExecution): DRPlanExecutionSpec => ({
  planRef: spec.planRef,
  operationType: 'Execute',
  continueExecutionRef: metadata.name,
  mode: spec.mode,
  runMode: spec.runMode,
  // Nested plans inherit it.
  rerun: spec.rerun,
  ...(spec.accept !== undefined && { accept: spec.accept }),
});
