import { canonicalJson } from '../../../api/core/json.js';
import { TOLERATED } from '../../../api/plan/reasons/properties.js';
import type { Action } from '../../../api/plan/types.js';
import type { Cause } from '../../core/outcome.js';
import type { WorkflowRunner } from './work.js';

/**
 * A Wait for the very object whose stop an Emergency run has left out, or for pods right after that stop, could only time
 * out and end the recovery. So it is owed with the stop. Every other Wait is evidence of its own, and runs.
 */
export function findPointlessWait(
  { input: { actions }, status: { actionStatuses = [] } }: Pick<WorkflowRunner, 'input' | 'status'>,
  index: number,
): Cause | undefined {
  const waiting = actions[index]?.body?.action;
  if (waiting?.wait === undefined || waiting.wait.ready === true) return undefined;
  const previous = actions.slice(0, index).findLastIndex(({ body }) => body?.action.wait === undefined);
  const leftOut = actionStatuses.find(({ reason, outputs }, position) => {
    const step = actions[position]?.body?.action;
    return (
      reason === TOLERATED &&
      outputs?.unaccepted !== undefined &&
      canonicalJson(step?.target ?? null) === canonicalJson(waiting.target ?? null) &&
      (watches(waiting, step) || (waiting.wait?.for?.kind === 'Pod' && position === previous))
    );
  });
  return (
    leftOut && { reason: TOLERATED, message: `it waits for action "${leftOut.name}", which was left out` }
  );
}

/** Compares the texts, because workflow code cannot read a manifest. */
function watches({ wait }: Action, step: Action | undefined): boolean {
  const manifest = step?.resource?.manifest ?? '';
  const has = (key: string, value: string | undefined): boolean =>
    value !== undefined &&
    [...manifest.matchAll(new RegExp(`\\b${key}["']?: *["']?((?:\\{\\{.*?\\}\\}|[\\w.$()-])+)`, 'g'))].some(
      ([, found]) => found === value,
    );
  return has('kind', wait?.for?.kind) && has('name', wait?.for?.name);
}
