/** What a revert risks if its run went on without a target (S14.7). */
import { formatTruncatedList } from '../../core/text.js';
import { isRollbackHook } from '../order/hooks.js';
import type { DRPlanExecution } from '../types.js';
import { isPassive, mayHaveEffect } from '../undo/action-effect.js';
import { listPlacedActions } from '../undo/placed-actions.js';

export const TARGET_GIVEN_UP = 'TargetGivenUp';
const MAX_NAMED = 5;

/** The undo of a Failover waits for the old cluster, and by then the later steps have sent the traffic there. */
export function warnAboutGivenUpTargets({ spec, status = {} }: DRPlanExecution): string[] {
  const actions = listPlacedActions(status.stageStatuses ?? []);
  const isGuarded = actions.some((one) => one.type === 'Wait' && isRollbackHook(one.status));
  if (spec.runMode === 'Drill' || isGuarded) return [];
  const toUndo = actions
    .filter(({ position }) => status.undone?.includes(position) !== true)
    .map((one) => one.status)
    .filter((one) => !isPassive(one) && mayHaveEffect(one));
  const moved = toUndo.find(({ type }) => type === 'Failover');
  const movedAt = Date.parse(moved?.completionTime ?? '');
  const later = toUndo
    .filter(({ type, startTime = '' }) => type !== 'Failover' && Date.parse(startTime) >= movedAt)
    .map(({ name }) => JSON.stringify(name));
  if (moved === undefined || later.length === 0) return [];
  return [
    `a revert undoes ${formatTruncatedList(later, MAX_NAMED)} first, and only then waits until the applications of "${moved.name}" can return; check that "drover placement get" shows their peers as ready`,
  ];
}
