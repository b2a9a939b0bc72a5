/** Whether a run waits for a person, and what that person types. */
import type { TerraformRun } from '../../../../api/terraform/schema/run.js';
import { conditionOf, hasEnded, SHOWN_DIGITS } from '../plan-summary.js';

/** A person who is waited for. */
export interface PersonWait {
  /** What for, in a few words. */
  what: string;
  /** Commands that end the wait; without the name of the program. */
  next: string[];
}

/** What a person has to do for a run to go on; undefined where it goes on by itself, or has ended. */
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
        next: [`tf override ${name} ${task} --comment "why it may go on"`, `tf cancel ${name}`],
      };
    }
    case 'HostSilent':
      return {
        what: 'the host of its engine does not answer',
        next: [`tf describe ${name}`, `tf release ${name} --reason "the host is gone for good"`],
      };
    case 'Stuck':
      return {
        what: 'its engine was told to stop and does not',
        next: [`tf kill ${name} --reason "why"`],
      };
    case 'CancelNeedsInterrupt':
      return {
        what: 'it is to be cancelled, and applies',
        next: [`tf cancel ${name} --interrupt`],
      };
    case 'Locked':
      return { what: 'its workspace is locked', next: [`tf unlock ${spec.workspaceRef.name}`] };
    case 'NeedsReconcile':
      return {
        what: 'an apply of unknown end has to be settled first',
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
    what: 'its plan waits for an approval',
    next: [
      `tf approve ${metadata.name}${digest === undefined ? '' : ` --digest ${digest}`}${acks.length === 0 ? '' : ` --ack ${acks.join(',')}`}`,
      `tf reject ${metadata.name} --comment "why"`,
    ],
  };
}

/** A mandatory task that did not pass. */
function failedTaskOf({ status }: TerraformRun): string | undefined {
  const bad = ['failed', 'error', 'timeout', 'unreachable'];
  return status?.taskResults?.find(
    ({ enforcementLevel, status: result }) => enforcementLevel === 'mandatory' && bad.includes(result),
  )?.name;
}
