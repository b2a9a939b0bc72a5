/** Determines whether a run needs user action and which commands would unblock it. */
import type { TerraformRun } from '../../../../api/terraform/schema/run.js';
import { findTfCondition, hasTfRunEnded } from '../plan-summary.js';
import { SHORT_DIGEST_LENGTH, hasTaskFailed } from '../../../../api/terraform/run-summary.js';

export interface RequiredUserAction {
  /** A short description of why the run is waiting. */
  what: string;
  /** Commands that unblock the run, without the CLI's name. */
  next: string[];
}

/** Returns undefined if the run can continue without the user or has finished. */
export function findRequiredUserAction(run: TerraformRun): RequiredUserAction | undefined {
  const { metadata, spec } = run;
  const { name } = metadata;
  const progressing = findTfCondition(run, 'Progressing');
  if (hasTfRunEnded(run) || progressing?.status !== 'False') return undefined;
  switch (progressing.reason) {
    case 'ApprovalRequired':
      return buildApprovalAction(run);
    case 'RunTaskFailed': {
      const task = findFailedTask(run) ?? 'TASK';
      return {
        what: `task ${task} did not pass`,
        next: [`tf override ${name} ${task} --reason "why it may continue"`, `tf cancel ${name}`],
      };
    }
    case 'HostSilent':
      return {
        what: "its engine's host is not responding",
        next: [`tf describe ${name}`, `tf release ${name} --reason "the host is permanently gone"`],
      };
    case 'PodNotStarted':
      return { what: 'its pod has not started', next: [`tf describe ${name}`, `tf cancel ${name}`] };
    case 'Stuck':
      return {
        what: 'its engine was interrupted but has not stopped',
        next: [`tf kill ${name} --reason "why"`],
      };
    case 'CancelNeedsInterrupt':
      return {
        what: 'cancellation was requested, but the apply is in progress',
        next: [`tf cancel ${name} --interrupt`],
      };
    case 'Locked':
      return { what: 'its workspace is locked', next: [`tf unlock ${spec.workspaceRef.name}`] };
    case 'NeedsReconcile':
      return {
        what: 'an apply with an unknown outcome must be settled first',
        next: [`tf describe workspace/${spec.workspaceRef.name}`],
      };
    default:
      return undefined;
  }
}

function buildApprovalAction({ metadata, status }: TerraformRun): RequiredUserAction {
  const digest = status?.planDigest?.slice(0, SHORT_DIGEST_LENGTH);
  const acks = (status?.acknowledge ?? []).map(({ word }) => word);
  return {
    what: 'its plan needs approval',
    next: [
      `tf approve ${metadata.name}${digest === undefined ? '' : ` --digest ${digest}`}${acks.length === 0 ? '' : ` --ack ${acks.join(',')}`}`,
      `tf reject ${metadata.name} --reason "why"`,
    ],
  };
}

/** Returns the name of a mandatory task that did not pass. */
function findFailedTask({ status }: TerraformRun): string | undefined {
  return status?.taskResults?.find((task) => task.enforcementLevel === 'mandatory' && hasTaskFailed(task))
    ?.name;
}
