/** What a Terraform run waits for. */
import type { ViewWait } from '../../core/view-model.js';
import { findViewedCondition } from '../../core/view-parts.js';
import { isTerminalRunPhase } from '../run-ends.js';
import { formatChangeCounts, hasTaskFailed } from '../run-summary.js';
import type { TerraformRun } from '../schema/run.js';
import { currentStageOf, taskStepId } from './steps.js';

/** Why a run makes no progress. */
export interface RunObstacle {
  reason: string;
  message: string;
  since: string;
}

export function findRunObstacle({ status }: TerraformRun): RunObstacle | undefined {
  const progressing = findViewedCondition(status, 'Progressing');
  if (isTerminalRunPhase(status?.phase) || progressing?.status !== 'False') return undefined;
  // One wait can follow another without a transition of the condition, so the message has the start (T4.2).
  const [, message = progressing.message, since = progressing.lastTransitionTime] =
    /^([^]*) \(since (\d[^\s()]*)\)$/.exec(progressing.message) ?? [];
  return { reason: progressing.reason, message, since };
}

/** Obstacles that only a user can remove, apart from approvals and run tasks. */
const NEEDS_USER = new Set(['HostSilent', 'PodNotStarted', 'Stuck', 'Locked', 'NeedsReconcile']);

/** `kind` is `Approval`, `Override`, or the reason of the Progressing condition. */
export function listTfRunWaits(run: TerraformRun): ViewWait[] {
  const obstacle = findRunObstacle(run);
  if (run.status?.phase === 'apply_pending') return [describeApprovalWait(run, obstacle)];
  if (obstacle?.reason === 'RunTaskFailed') return listOverrideWaits(run, obstacle);
  if (obstacle === undefined || !NEEDS_USER.has(obstacle.reason)) return [];
  const { reason, message, since } = obstacle;
  return [{ kind: reason, step: currentStageOf(run), message, since }];
}

function describeApprovalWait(
  { spec, status = {} }: TerraformRun,
  obstacle: RunObstacle | undefined,
): ViewWait {
  const approved = (status.answers ?? [])
    .filter(({ answer }) => answer === 'approve')
    .map(({ user }) => user);
  const counts = formatChangeCounts(status);
  const despite = /despite autoApply: ([^]*) \(plan \w+\)$/.exec(obstacle?.message ?? '')?.[1];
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
  };
}

function listOverrideWaits({ status }: TerraformRun, { message, since }: RunObstacle): ViewWait[] {
  const until = /may override this until (\d\S*)$/.exec(message)?.[1];
  return (status?.taskResults ?? [])
    .filter((task) => task.enforcementLevel === 'mandatory' && hasTaskFailed(task))
    .map((task) => ({
      kind: 'Override',
      step: taskStepId(task),
      message: `mandatory task "${task.name}" did not pass (${task.status}); the run fails unless a user other than its requester overrides the result`,
      since,
      until,
    }));
}
