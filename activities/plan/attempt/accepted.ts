import { renderString } from '../../../api/plan/template/render.js';
import type { Attempt } from './handler.js';

/**
 * The risks that an attempt may take: those that the execution accepts, and those that the plan accepts for the action.
 * An action's entries also cover its undo.
 */
export function listAcceptedRisks({
  task,
  action,
  undoneAction,
  scope,
}: Pick<Attempt, 'task' | 'action' | 'undoneAction' | 'scope'>): ReadonlySet<string> {
  const planned = [...(action.accept ?? []), ...(undoneAction?.accept ?? [])];
  return new Set([...(task.run.accept ?? []), ...planned.map((entry) => renderString(entry, scope))]);
}
