/** Runs the `finally` stages of a plan (S12.6). */
import { withoutFinally } from '../../../api/plan/progress.js';
import type { StageInput } from '../../../api/plan/snapshot/run.js';
import { listActionStatuses } from '../../../api/plan/status-actions.js';
import { isPassive, mayCommandOutlive } from '../../../api/plan/undo/action-effect.js';
import { isWorkOfEarlierRelease } from '../contract.js';
import { RECOVERY_UNDONE } from '../../../api/plan/reasons/properties.js';
import { checkWrites } from '../check-writes.js';
import type { WriteCheck } from '../contract/bridge.js';
import { concludeAfterFinally } from './run-conclusion.js';
import type { RunConclusion, RunContext } from './run-context.js';
import { runStage } from './stage-scheduler.js';

/** Check this before awaiting {@link runFinallyStages}, because recorded histories have no await there. */
export const hasPendingFinally = ({ stages }: RunContext): boolean =>
  stages.some((stage) => stage.finally === true && stage.phase === 'Pending');

/** Runs each in list order, even if the one before it failed. */
export async function runFinallyStages(context: RunContext, ofStages: RunConclusion): Promise<RunConclusion> {
  const { input, stages, steering, closing } = context;
  while (steering.gate.isClosed()) await steering.gate.opened();
  steering.beginFinally();
  // A finally stage must not announce a success that the bridge then denies (S14.10).
  const mustCheck = ofStages.phase === 'Succeeded' && input.steering?.readsBack === true;
  const { failure }: WriteCheck = mustCheck ? await closing.run(() => checkWrites(input.run)) : {};
  const conclusion: RunConclusion =
    failure === undefined ? ofStages : { phase: 'Failed', reason: RECOVERY_UNDONE, message: failure };
  const lost = describeLostCommand(context);
  const notes: string[] = [];
  for (const [index, status] of stages.entries()) {
    if (status.finally !== true || status.phase !== 'Pending') continue;
    if (closing.consideredCancelled) {
      context.skip(index, { reason: 'Cancelled', message: 'skipped by a forced cancel or a preemption' });
    } else if (lost !== undefined && mayWrite(input.stages[index])) {
      context.skip(index, { reason: 'PlanStopped', message: lost });
      notes.push(`finally stage "${status.name}" was not run, because ${lost}`);
    } else {
      status.runPhase = conclusion.phase;
      await runStage(context, index);
    }
  }
  const message = [conclusion.message, ...notes].join('; ');
  return concludeAfterFinally({ ...conclusion, message }, stages.slice(withoutFinally(stages).length));
}

/** A finally stage could lift a freeze under that command. One that was tolerated or skipped holds nothing back. */
function describeLostCommand({ input, stages }: RunContext): string | undefined {
  if (isWorkOfEarlierRelease(input.run)) return undefined;
  const action = listActionStatuses(withoutFinally(stages)).find(
    (one) => one.phase === 'Failed' && mayCommandOutlive(one, 'ownRun'),
  );
  return (
    action &&
    `the command of action "${action.name}" may still be running; check its pod, and then continue or revert this execution`
  );
}

const mayWrite = (stage: StageInput | undefined): boolean =>
  stage?.workflows.some(({ actions }) => actions.some((one) => one.harmless !== true && !isPassive(one))) ===
  true;
