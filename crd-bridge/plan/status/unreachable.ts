/** Derives `status.unreachable`, the targets that a run is waiting for (S6.27). */
import { describeTarget } from '../../../api/plan/outage.js';
import { MAX_UNREACHABLE } from '../../../api/plan/schema/outage.js';
import { listActiveActions } from '../../../api/plan/status-actions.js';
import type { DRPlanExecutionStatus, Unreachable } from '../../../api/plan/types.js';
import type { MirrorUpdate } from '../../../workflows/plan/contract/updates.js';

const listAwaited = ({ stageStatuses = [] }: DRPlanExecutionStatus): Unreachable[] =>
  listActiveActions(stageStatuses).flatMap(({ unreachable }) => unreachable ?? []);

/** No action status shows a rollback within the run, so its entry stays until the rollback reports again. */
function listFromRollback(before: DRPlanExecutionStatus): Unreachable[] {
  if (before.unreachable === undefined) return [];
  const idOf = (target: Unreachable): string => `${describeTarget(target)} ${target.since}`;
  const derived = new Set(listAwaited(before).map(idOf));
  return before.unreachable.filter((target) => !derived.has(idOf(target)));
}

export function withUnreachable(
  { unreachable: _, ...status }: DRPlanExecutionStatus,
  before: DRPlanExecutionStatus,
  undoing: MirrorUpdate['undoing'],
): DRPlanExecutionStatus {
  const all = [
    ...listAwaited(status),
    ...(undoing === undefined ? listFromRollback(before) : [undoing.unreachable ?? []].flat()),
  ];
  const oldest = new Map<string, Unreachable>();
  for (const target of all.sort((a, b) => a.since.localeCompare(b.since)))
    if (!oldest.has(describeTarget(target))) oldest.set(describeTarget(target), target);
  return oldest.size === 0
    ? status
    : { ...status, unreachable: [...oldest.values()].slice(0, MAX_UNREACHABLE) };
}
