/** What a revert risks if its run went on without a target (S14.7). */
import { formatTruncatedList } from '../../core/text.js';
import { describeTarget } from '../outage.js';
import type { ActionStatus, DRPlanExecution } from '../types.js';
import { listPassedUnanswered } from './unanswered-steps.js';

export const TARGET_GIVEN_UP = 'TargetGivenUp';
const MAX_NAMED = 5;

function nameTarget({ name, unreachable, outputs }: ActionStatus): string {
  if (unreachable !== undefined) return describeTarget(unreachable);
  const nested = outputs?.planExecutionRef?.name;
  return nested === undefined ? `the target of action "${name}"` : `a target of execution "${nested}"`;
}

/** A catch-up replaces the status of a tolerated step, so a target that has answered since is no longer named. */
export function warnAboutGivenUpTargets({ metadata, spec, status }: DRPlanExecution): string[] {
  const targets = [...new Set(listPassedUnanswered(status?.stageStatuses, spec.runMode).map(nameTarget))];
  if (targets.length === 0) return [];
  return [
    `execution "${metadata.name}" went on without ${formatTruncatedList(targets, MAX_NAMED)}, which is not known to be back; a revert can then stop the only live site, so check that first`,
  ];
}
