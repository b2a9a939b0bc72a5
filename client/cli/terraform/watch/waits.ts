/** Determines whether a run needs user action and which commands would unblock it. */
import type { TerraformRun } from '../../../../api/terraform/schema/run.js';
import { conditionOf, hasEnded, SHOWN_DIGITS } from '../plan-summary.js';

export interface PersonWait {
  /** A short description of why the run is waiting. */
  what: string;
  /** Commands that unblock the run, without the CLI's name. */
  next: string[];
}

/** Returns undefined if the run can continue without the user or has finished. */
export function personWaitOf(run: TerraformRun): PersonWait | undefined {
  const { metadata, spec } = run;
  const { name } = metadata;
  const progressing = conditionOf(run, 'Progressing');
  if (hasEnded(run) || progressing?.status !== 'False') return undefined;
  switch (progressing.reason) {
    case 'ApprovalRequired':
      return approvalOf(run);
    case 'RunTaskFailed': {
      const task = failedTaskOf(run) ?? 'TASK';
      return {
        what: `task ${task} did not pass`,
        next: [`tf override ${name} ${task} --comment "why it may continue"`, `tf cancel ${name}`],
      };
    }
    case 'HostSilent':
      return {
        what: "its engine's host is not responding",
        next: [`tf describe ${name}`, `tf release ${name} --reason "the host is permanently gone"`],
      };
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

function approvalOf({ metadata, status }: TerraformRun): PersonWait {
  const digest = status?.planDigest?.slice(0, SHOWN_DIGITS);
  const acks = (status?.acknowledge ?? []).map(({ word }) => word);
  return {
    what: 'its plan needs approval',
    next: [
      `tf approve ${metadata.name}${digest === undefined ? '' : ` --digest ${digest}`}${acks.length === 0 ? '' : ` --ack ${acks.join(',')}`}`,
      `tf reject ${metadata.name} --comment "why"`,
    ],
  };
}

/** Returns the name of a mandatory task that did not pass. */
function failedTaskOf({ status }: TerraformRun): string | undefined {
  const bad = ['failed', 'error', 'timeout', 'unreachable'];
  return status?.taskResults?.find(
    ({ enforcementLevel, status: result }) => enforcementLevel === 'mandatory' && bad.includes(result),
  )?.name;
}
