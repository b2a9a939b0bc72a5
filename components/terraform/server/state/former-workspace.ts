import type { SlotView } from '../../../../api/terraform/run-pin.js';
import type { WorkspaceRow } from '../../store/rows.js';
import type { StateStore } from '../../store/state-store.js';

/**
 * For a workspace without a state, finds the former workspace of the same name whose resources it would create a second
 * time (T9.6).
 *
 * @returns undefined if there is none, if its resources were destroyed, or if a user has declined its state
 */
export async function findFormerWorkspace(
  { namesakes, slots, versions }: StateStore,
  workspace: string,
  { object, startsEmpty }: WorkspaceRow,
): Promise<SlotView['former']> {
  if (object === undefined || startsEmpty === true) return undefined;
  for (const uid of await namesakes.before(workspace, object)) {
    const row = await slots.slot(uid);
    const state = await versions.newest(uid);
    const resourceCount = state?.resourceCount ?? 0;
    // An apply that is still running, or whose outcome is unknown, may have created resources that no state records
    // yet.
    const mayHaveMore = row.lastApply !== undefined && row.held !== undefined;
    if (resourceCount > 0 || mayHaveMore) return { uid, resourceCount };
    if (state !== undefined || row.startsEmpty === true) break;
  }
  return undefined;
}
