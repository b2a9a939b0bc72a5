/** Decides what a request to leave a site does for one application, so that repeating it is safe (O12.17). Pure. */
import { buildContinuationSpec, checkContinuable } from '../continuation.js';
import { earlierExecutionOf, hasStarted, isOpenRun, startedAt } from '../runs/links.js';
import { hasRecovered } from '../runs/owed-steps.js';
import type { DRPlanExecution, DRPlanExecutionSpec } from '../types.js';
import { checkMove, findOtherSite, findSiteState, isOvertaken, movePlanName } from './moves.js';
import { canMoveAgain } from './runs.js';
import type { DRApplication } from './schema.js';

export interface Move {
  application: DRApplication;
  to: string;
  /** The executions of both of its plans. */
  runs: readonly DRPlanExecution[];
}

export interface MoveRequest {
  runMode?: 'Planned' | 'Emergency' | undefined;
  preempt?: boolean | undefined;
  reason?: string | undefined;
}

export type NextMove =
  | { kind: 'start'; spec: DRPlanExecutionSpec }
  | { kind: 'continue'; spec: DRPlanExecutionSpec; run: DRPlanExecution }
  | { kind: 'moving'; run: DRPlanExecution }
  | { kind: 'there' | 'refused'; message: string };

const isReal = ({ spec }: DRPlanExecution): boolean => spec.runMode !== 'Preview' && spec.runMode !== 'Drill';

/** An execution that was turned down leaves everything as the one before it did. */
const wasTurnedDown = (run: DRPlanExecution): boolean =>
  !isOpenRun(run) && (!hasStarted(run) || run.status?.reason === 'Refused');

/** The execution that is under way, or else the newest. Creation times have whole seconds, so links decide first. */
function findLatest(runs: readonly DRPlanExecution[]): DRPlanExecution | undefined {
  const earlier = new Set(runs.map(({ spec }) => earlierExecutionOf(spec)));
  const rank = (run: DRPlanExecution): string =>
    `${Number(isOpenRun(run))} ${run.metadata.creationTimestamp} ${Number(!earlier.has(run.metadata.name))}`;
  return runs.toSorted((a, b) => rank(a).localeCompare(rank(b))).at(-1);
}

/**
 * The application's latest execution, if it leads to the destination.
 *
 * @param counts which executions to look at
 */
export function findMoveRun(
  { application, to, runs }: Move,
  counts: (run: DRPlanExecution) => boolean = (run) => !wasTurnedDown(run),
): DRPlanExecution | undefined {
  const run = findLatest(runs.filter((one) => isReal(one) && counts(one)));
  const plan = movePlanName(application.metadata.name, to);
  const leadsThere = run?.spec.planRef === plan && run.spec.operationType === 'Execute';
  return leadsThere && !isOutdated(application, to, run) ? run : undefined;
}

/** A run says nothing about an application that was created after it, or that someone has since moved back by hand. */
function isOutdated(application: DRApplication, to: string, run: DRPlanExecution): boolean {
  const { metadata, status: { move, surveyedAt = '' } = {} } = application;
  const end = Date.parse(run.status?.completionTime ?? '');
  // A restored application is new too, but knows its last move.
  if (end < Date.parse(metadata.creationTimestamp ?? '') && move?.execution !== run.metadata.name)
    return true;
  return (
    hasRecovered(run) &&
    end < Date.parse(surveyedAt) &&
    findSiteState(application, to) === 'Stopped' &&
    findSiteState(application, findOtherSite(application, to)) === 'Running'
  );
}

export function decideNextMove(move: Move, { runMode, preempt, reason }: MoveRequest): NextMove {
  const { application, to } = move;
  const run = findMoveRun(move);
  const start: NextMove = {
    kind: 'start',
    spec: { planRef: movePlanName(application.metadata.name, to), operationType: 'Execute', runMode, reason },
  };
  const buildContinuation = (earlier: DRPlanExecution, more: object = {}): NextMove => ({
    kind: 'continue',
    run: earlier,
    spec: { ...buildContinuationSpec(earlier), runMode: runMode ?? earlier.spec.runMode, reason, ...more },
  });
  if (run !== undefined && isOpenRun(run)) {
    if (runMode !== 'Emergency' || run.spec.runMode === 'Emergency') return { kind: 'moving', run };
    const message = `the Planned run ${run.metadata.name} is under way; to take it over, add --preempt --reason TEXT`;
    if (preempt !== true) return { kind: 'refused', message };
    return hasStarted(run)
      ? buildContinuation(run, { preempt })
      : { ...start, spec: { ...start.spec, preempt } };
  }
  // Until the bridge has seen the end of a run, the application's status describes the time before it.
  const isUnseen = run !== undefined && !hasSeenEnd(application, run);
  // A continuation is not checked again, so an attempt that changed nothing, or whose stop is undone, is started afresh.
  if (run !== undefined && !hasRecovered(run) && (isUnseen || application.status?.move?.unfinished === true))
    return checkContinuable(run) === undefined &&
      !(isOvertaken(application, to, run) && canMoveAgain(application, run))
      ? buildContinuation(run)
      : start;
  if (isUnseen)
    return { kind: 'there', message: `execution "${run.metadata.name}" has just moved it to ${to}` };
  const refusal = checkMove(application, to);
  return refusal === undefined ? start : { kind: 'there', message: refusal.message };
}

function hasSeenEnd({ status }: DRApplication, run: DRPlanExecution): boolean {
  const { running = false, startTime = '', execution } = status?.move ?? {};
  // A later move's time may be in whole seconds.
  return !running && (execution === run.metadata.name || Date.parse(startTime) > startedAt(run) - 1000);
}
