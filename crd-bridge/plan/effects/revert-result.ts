import { adviseOnAttempts, describeAttempts } from '../../../api/plan/effects/attempts.js';
import { skipsAll } from '../../../api/plan/effects/skip-all.js';
import type { FinishUpdate } from '../../../workflows/plan/contract/updates.js';
import type { RevertEnd } from '../status/revert-end.js';
import { listAttemptsLeftBy } from './attempts.js';
import type { EffectDeps } from './load.js';

/** Adds to the end of a successful revert what its workflow cannot know, so that `FullyReverted` does not hide it. */
export async function withWhatRevertLeaves(
  deps: EffectDeps,
  update: FinishUpdate,
): Promise<FinishUpdate & Pick<RevertEnd, 'stillInEffect'>> {
  const { run, phase, message } = update;
  if (run.target === undefined || phase !== 'Succeeded') return update;
  const attempts = await listAttemptsLeftBy(deps, run);
  if (skipsAll(run.target.skip)) {
    const ended = `the changes of execution "${run.target.name}" stay in place, because the revert skipped all actions`;
    const stillInEffect = attempts.length === 0 ? ended : `${ended}; ${describeAttempts(attempts)}`;
    return { ...update, leavesOnlyWork: undefined, message: stillInEffect, stillInEffect };
  }
  if (attempts.length === 0) return update;
  return {
    ...update,
    leavesOnlyWork: undefined,
    message: `${message}, but ${describeAttempts(attempts)}`,
    stillInEffect: adviseOnAttempts(attempts),
  };
}
