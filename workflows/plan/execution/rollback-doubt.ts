import { mayCommandRun, mayHaveUnobserved } from '../../../api/plan/undo/effects.js';
import type { RunContext } from './run-context.js';

/** Undoing the steps around such an action could lift a fence while a promotion stays (S9.5, S11.5). */
export function findRollbackDoubt({
  input,
  stages,
}: Pick<RunContext, 'input' | 'stages'>): string | undefined {
  if (input.run.chain?.lost === true && mayHaveUnobserved({ stageStatuses: stages }))
    return 'an action of the lost run may have taken effect';
  return mayCommandRun(stages, 'ownRun') ? 'a command may still be running, or would start again' : undefined;
}
