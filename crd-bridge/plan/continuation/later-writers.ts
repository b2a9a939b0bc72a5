/** Keeps a catch-up from overwriting what a later run has done, such as fencing a site after its failback (S9.9). */
import type { PlanRefusal } from '../../../api/plan/reasons.js';
import { resolveBody } from '../../../api/plan/snapshot/snapshot.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import { parsePosition } from '../../../api/plan/steering/request.js';
import { isFinished } from '../../../api/plan/undo/action-effect.js';
import { listPlacedActions, type PlacedAction } from '../../../api/plan/undo/placed-actions.js';
import { formatActions } from '../../../api/plan/undo/revert-choices.js';
import type { EffectDeps } from '../effects/load.js';
import { findLaterWriter } from '../effects/query.js';
import { catchesUp } from './catch-up.js';
import type { Succession } from './predecessor.js';

export async function checkLaterWriters(
  deps: EffectDeps,
  { execution: { spec }, predecessor }: Succession,
  snapshot: Snapshot,
): Promise<PlanRefusal | undefined> {
  if (!catchesUp({ predecessor })) return undefined;
  const isListed = ({ name, path, position }: PlacedAction, entries: readonly string[] = []): boolean =>
    entries.some((entry) => [name, path, position].includes(entry));
  const reopened = listPlacedActions(predecessor.status?.stageStatuses ?? []).filter((action) =>
    isFinished(action.status) ? isListed(action, spec.repeatActions) : !isListed(action, spec.skipActions),
  );
  for (const action of reopened.filter((one) => !isLogin(snapshot, one))) {
    const later = await findLaterWriter(deps, predecessor, snapshot, action.position);
    if (later === undefined) continue;
    const writer = later.name === undefined ? 'a run in another namespace' : `execution "${later.name}"`;
    return {
      reason: 'NotContinuable',
      message: `${formatActions([action])} cannot run now, because ${writer} has since written ${later.subject}; if the step is still needed, do it by hand, then continue with --skip ${action.position}`,
    };
  }
  return undefined;
}

/** Every run logs in at the same address, without overwriting anything. */
function isLogin(snapshot: Snapshot, { position, status }: PlacedAction): boolean {
  const { stage = 0, workflow = 0, action = 0 } = parsePosition(position) ?? {};
  const { secretOutputs } = resolveBody(snapshot, { stage, workflow, action }).action;
  return status.phase === 'Succeeded' && secretOutputs !== undefined;
}
