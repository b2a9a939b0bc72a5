import { formatTruncatedList } from '../../core/text.js';
import { hookOf, isRollbackHook } from './hooks.js';
import type { Problem } from '../../core/problem.js';
import { readsMode } from '../when/when.js';
import type { Snapshot } from '../snapshot/snapshot-types.js';

const MAX_NAMES = 5;

/**
 * Returns the mode-related warnings to show before a run starts: `ModeNotSet` (conditions or hooks depend on a mode,
 * but the execution sets none) and `NoDelete` (Delete mode skips some actions).
 */
export function modeWarnings(snapshot: Snapshot): Problem[] {
  const { mode, operation } = snapshot;
  if (operation === 'Revert') return [];
  const workflows = Object.entries(snapshot.workflows);
  if (mode === undefined) {
    const modeDependent = workflows.flatMap(([key, { spec }]) =>
      spec.actions
        // A revert runs its hooks whatever the mode of this run.
        .filter((action) => !isRollbackHook(action))
        .filter((action) => hookOf(action) !== undefined || readsMode(action.when ?? ''))
        .map((action) => `${key}: ${action.name}`),
    );
    if (modeDependent.length === 0) return [];
    const message = `is not set, but is used by ${formatTruncatedList(modeDependent, MAX_NAMES)}: conditions on mode are true, install and upgrade hooks run, delete hooks do not; set Install, Upgrade or Delete`;
    return [{ severity: 'warning', path: 'spec.mode', reason: 'ModeNotSet', message }];
  }
  const left = workflows.flatMap(([key, { skipped = [] }]) => skipped.map((name) => `${key}: ${name}`));
  if (left.length === 0) return [];
  const message = `is Delete, which skips actions that it cannot reverse: ${formatTruncatedList(left, MAX_NAMES)}; add actions with when: mode == "delete", or revert the execution that ran them`;
  return [{ severity: 'warning', path: 'spec.mode', reason: 'NoDelete', message }];
}
