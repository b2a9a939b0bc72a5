/** Finds where the time of a run went (O6.4). */
import type { StageStatus } from './types.js';

/** An action on the critical path or, without `at` and `name`, a gap between two. Times are Unix milliseconds. */
export interface PathSegment {
  /** The action's position, such as `0/1/2`. */
  at?: string;
  name?: string;
  start: number;
  end: number;
}

interface TimedAction extends Required<PathSegment> {
  stage: number;
  workflow: number;
}

/**
 * Returns the critical path in time order. Its segments cover the window exactly, without overlaps.
 *
 * It starts at the action that ended last, and repeatedly steps to the action that ended last before the current one
 * started: in the same workflow if there is one, or else in the same stage, or else in any stage.
 *
 * @param window from the start of the clock to its stop, in Unix milliseconds
 */
export function findCriticalPath(
  stages: readonly StageStatus[],
  window: { start: number; end: number },
): PathSegment[] {
  const path: PathSegment[] = [];
  let candidates = listTimedActions(stages, window.start);
  let current: TimedAction | undefined;
  let cursor = window.end;
  while (cursor > window.start) {
    const before = cursor;
    candidates = candidates.filter((action) => action !== current && action.end <= before);
    current = pickPredecessor(candidates, current);
    const gapStart = current?.end ?? window.start;
    if (gapStart < cursor) path.push({ start: gapStart, end: cursor });
    if (current === undefined) break;
    const { at, name, start, end } = current;
    if (start < end) path.push({ at, name, start, end });
    cursor = start;
  }
  return path.reverse();
}

/** @param candidates sorted so that the action that ended last comes first */
function pickPredecessor(
  candidates: readonly TimedAction[],
  current: TimedAction | undefined,
): TimedAction | undefined {
  const inStage = candidates.filter(({ stage }) => stage === current?.stage);
  return inStage.find(({ workflow }) => workflow === current?.workflow) ?? inStage[0] ?? candidates[0];
}

/** Lists the actions that ran after `since`, with the one that ended last first. */
function listTimedActions(stages: readonly StageStatus[], since: number): TimedAction[] {
  const actions = stages.flatMap(({ workflowExecutions = [] }, stage) =>
    workflowExecutions.flatMap(({ actionStatuses = [] }, workflow) =>
      actionStatuses.map(({ name, startTime = '', completionTime = '' }, action) => ({
        at: `${stage}/${workflow}/${action}`,
        name,
        stage,
        workflow,
        start: Math.max(since, Date.parse(startTime)),
        end: Date.parse(completionTime),
      })),
    ),
  );
  // A missing time is NaN, which fails the comparison. Of two that ended together, an instant one ran second.
  return actions.filter(({ start, end }) => start <= end).sort((a, b) => b.end - a.end || instantFirst(a, b));
}

const instantFirst = (a: TimedAction, b: TimedAction): number =>
  Number(b.start === b.end) - Number(a.start === a.end) || a.start - b.start;
