/** A revert asks before it sends or drops a rollback that could lift the fence of an earlier run (S5.65). */
import { formatRisk, type Risk } from '../../../api/plan/consent.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { listPlacedActions } from '../../../api/plan/undo/placed-actions.js';
import { LEFT_TO_ATTEMPT } from '../../../api/plan/undo/undo.js';
import { findActionsOfAttempts } from '../effects/left-to-attempts.js';
import type { EffectDeps } from '../effects/load.js';
import { compileWork } from './work.js';

export async function listContestedUndos(
  deps: EffectDeps,
  revert: DRPlanExecution,
  {
    target,
    snapshot,
    attempts,
  }: { target: DRPlanExecution; snapshot: Snapshot; attempts?: readonly DRPlanExecution[] },
): Promise<Risk[]> {
  const { contested } = await findActionsOfAttempts(deps, revert, target, snapshot);
  if (contested.size === 0) return [];
  // The plan of the undo leaves out what the user skips, and what is undone or had no effect.
  const { statuses } = compileWork(snapshot, target, revert.spec, { leftTo: contested, attempts });
  const left = new Set(
    listPlacedActions(statuses)
      .filter(({ status }) => status.reason === LEFT_TO_ATTEMPT)
      .map(({ position }) => position),
  );
  return listPlacedActions(target.status?.stageStatuses ?? [])
    .filter(({ position }) => left.has(position))
    .map(({ position, path, name }) => ({
      entry: formatRisk('NoRollback', `${target.spec.planRef}/${path}`),
      refusal: `execution "${contested.get(position)}" has run action "${name}" too and is still in effect, so this run's rollback could let two sites write; accept that only the revert of that execution undoes it, or send it now with --no-all-attempts`,
    }));
}
