import { mayCommandRun, mayHaveUnobserved } from '../../../api/plan/undo/effects.js';
import type { ActionInput } from '../../../api/plan/snapshot/run.js';
import { planUndo } from '../../../api/plan/undo/undo.js';
import { listPassedUnanswered } from '../../../api/plan/runs/unanswered-steps.js';
import { isPatched } from '../../core/patches.js';
import type { RunContext } from './run-context.js';
import { findBlockingStep, MISSING_UNDO_RISK } from '../../../api/plan/undo/missing-undo.js';

/**
 * Undoing the steps around such an action could lift a fence while a promotion stays (S5.65, S9.5, S11.5), or stop the only
 * site that is still alive (O2.12).
 */
export function findRollbackDoubt({
  input,
  stages,
}: Pick<RunContext, 'input' | 'stages'>): string | undefined {
  if (input.run.chain?.lost === true && mayHaveUnobserved({ stageStatuses: stages }))
    return 'an action of the lost run may have taken effect';
  if (mayCommandRun(stages, 'ownRun')) return 'a command may still be running, or would start again';
  if (input.repeats !== undefined && hasCustomUndo({ input, stages }) && isPatched('repeated-run-holds-undo'))
    return `its rollbacks would also undo steps of execution "${input.repeats}", which is still in effect`;
  // A rollback that stops at its first step would only keep the run from being continued.
  const blocking = findBlockingStep(
    planUndo({
      stages: input.stages,
      statuses: stages,
      undone: [],
      isFollowed: input.run.nesting !== undefined,
    }),
  );
  if (blocking !== undefined) return `action "${blocking.input.name}" has no undo, and ${MISSING_UNDO_RISK}`;
  const [passed] = listPassedUnanswered(stages, input.run.runMode);
  return passed !== undefined && isPatched('silent-target-holds-undo')
    ? `the target of action "${passed.name}" did not answer, so a rollback could return to a site that is down`
    : undefined;
}

/** An automatic undo restores only what this run found. A nested plan may have rollbacks too. */
const hasCustomUndo = ({ input, stages }: Pick<RunContext, 'input' | 'stages'>): boolean =>
  planUndo({ stages: input.stages, statuses: stages, undone: [] }).some(({ steps }) =>
    steps.some(
      ({ input: action }) => action.rollback !== undefined || action.type === 'Plan' || mayDestroy(action),
    ),
  );

/** A large run does not have the bodies of its actions. */
const mayDestroy = ({ type, body }: ActionInput): boolean =>
  type === 'Terraform' && (body === undefined || body.action.terraform?.undo === 'Destroy');
