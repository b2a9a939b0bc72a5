import type { SlotView } from '../../../../api/terraform/run-pin.js';
import type { WorkspaceRow } from '../../store/rows.js';
import type { StateStore } from '../../store/state-store.js';

/**
 * For a workspace without a state: the former one of its name whose resources it would create a second time (T9.6).
 *
 * @returns undefined where there is none, where that one was destroyed, or where a person has declined its state
 */
export async function formerOf(
  { namesakes, slots, versions }: StateStore,
  workspace: string,
  { object, startsEmpty }: WorkspaceRow,
): Promise<SlotView['former']> {
  if (object === undefined || startsEmpty === true) return undefined;
  for (const uid of await namesakes.before(workspace, object)) {
    const row = await slots.slot(uid);
    const state = await versions.newest(uid);
    const resourceCount = state?.resourceCount ?? 0;
    // An apply that goes on, or whose end is unknown, may have made what no state has yet.
    const mayHaveMore = row.lastApply !== undefined && row.held !== undefined;
    if (resourceCount > 0 || mayHaveMore) return { uid, resourceCount };
    if (state !== undefined || row.startsEmpty === true) break;
  }
  return undefined;
}
