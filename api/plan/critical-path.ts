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
  const takePredecessor = createPredecessorSearch(listTimedActions(stages, window.start));
  let current: TimedAction | undefined;
  let cursor = window.end;
  while (cursor > window.start) {
    current = takePredecessor(current, cursor);
    const gapStart = current?.end ?? window.start;
    if (gapStart < cursor) path.push({ start: gapStart, end: cursor });
    if (current === undefined) break;
    const { at, name, start, end } = current;
    if (start < end) path.push({ at, name, start, end });
    cursor = start;
  }
  return path.reverse();
}

/** The groups that an action belongs to, from the narrowest to the widest. */
const listGroups = (action: TimedAction | undefined): string[] =>
  action === undefined ? [''] : [`${action.stage}/${action.workflow}`, `${action.stage}`, ''];

/**
 * Returns a function that yields each action at most once. Its `before` never grows, so an action that ended too late
 * is discarded for good, and the whole search takes linear time.
 *
 * @param actions sorted so that the action that ended last comes first
 */
function createPredecessorSearch(
  actions: readonly TimedAction[],
): (current: TimedAction | undefined, before: number) => TimedAction | undefined {
  const stacks = new Map<string, TimedAction[]>();
  for (const action of [...actions].reverse()) {
    for (const group of listGroups(action)) {
      const stack = stacks.get(group) ?? [];
      stack.push(action);
      stacks.set(group, stack);
    }
  }
  const taken = new Set<TimedAction>();
  return (current, before) => {
    for (const group of listGroups(current)) {
      const stack = stacks.get(group) ?? [];
      for (let action = stack.pop(); action !== undefined; action = stack.pop()) {
        if (taken.has(action) || action.end > before) continue;
        taken.add(action);
        return action;
      }
    }
    return undefined;
  };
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
