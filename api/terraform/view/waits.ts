/** What a Terraform run waits for. */
import type { ViewWait } from '../../core/view/model.js';
import { findViewedCondition } from '../../core/view/parts.js';
import type { WaitRecord } from '../../core/wait.js';
import { isTerminalRunPhase } from '../run-ends.js';
import { formatChangeCounts, hasTaskFailed } from '../run-summary.js';
import type { TerraformRun } from '../schema/run.js';
import { describeTfWaits, readTfWaits, WAIT_REQUESTS } from '../waits.js';
import { currentStageOf, taskStepId } from './steps.js';

/** Why a run makes no progress. */
type RunObstacle = WaitRecord & { message: string };

export function findRunObstacle({ status }: TerraformRun): RunObstacle | undefined {
  const [wait, ...others] = isTerminalRunPhase(status?.phase) ? [] : readTfWaits(status);
  return (
    wait && {
      ...wait,
      message: describeTfWaits([{ ...wait, since: undefined }, ...others]),
      since: wait.since ?? findViewedCondition(status, 'Progressing')?.lastTransitionTime,
      requests: WAIT_REQUESTS[wait.reason],
    }
  );
}

/** `kind` is `Approval`, `Override`, or the reason of the Progressing condition. */
export function listTfRunWaits(run: TerraformRun): ViewWait[] {
  const obstacle = findRunObstacle(run);
  if (run.status?.phase === 'apply_pending') return [describeApprovalWait(run, obstacle)];
  if (obstacle?.reason === 'RunTaskFailed') return listOverrideWaits(run, obstacle);
  if (obstacle?.requests === undefined) return [];
  const { reason, message, since, requests } = obstacle;
  return [{ kind: reason, step: currentStageOf(run), message, since, requests }];
}

function describeApprovalWait(
  { spec, status = {} }: TerraformRun,
  obstacle: RunObstacle | undefined,
): ViewWait {
  const approved = (status.answers ?? [])
    .filter(({ answer }) => answer === 'approve')
    .map(({ user }) => user);
  const counts = formatChangeCounts(status);
  const despite = obstacle?.cause;
  return {
    kind: 'Approval',
    step: 'apply_pending',
    message: [
      `the plan${counts === undefined ? '' : ` (${counts})`} needs ${approved.length === 0 ? 'an' : 'another'} approval from an approver of workspace "${spec.workspaceRef.name}"`,
      ...(approved.length === 0 ? [] : [`approved so far by ${approved.join(', ')}`]),
      ...(despite === undefined ? [] : [`it is not applied automatically: ${despite}`]),
    ].join('; '),
    since: obstacle?.since,
    until: status.approveBy,
    requests: WAIT_REQUESTS.ApprovalRequired,
  };
}

function listOverrideWaits({ status }: TerraformRun, { since, until, requests }: RunObstacle): ViewWait[] {
  return (status?.taskResults ?? [])
    .filter((task) => task.enforcementLevel === 'mandatory' && hasTaskFailed(task))
    .map((task) => ({
      kind: 'Override',
      step: taskStepId(task),
      message: `mandatory task "${task.name}" did not pass (${task.status}); the run fails unless a user other than its requester overrides the result`,
      since,
      until,
      subjects: [task.name],
      requests,
    }));
}
