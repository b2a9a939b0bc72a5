import { formatTruncatedList } from '../../core/text.js';
import type { Problem } from '../../core/problem.js';
import type { Snapshot } from '../snapshot/snapshot-types.js';
import { asWarning } from '../../core/warning.js';

const MAX_NAMES = 5;

/** Returns the warning `NoDelete`, if Delete mode skips some actions. */
export function modeWarnings(snapshot: Snapshot): Problem[] {
  if (snapshot.operation === 'Revert') return [];
  const workflows = Object.entries(snapshot.workflows);
  const left = workflows.flatMap(([key, { skipped = [] }]) => skipped.map((name) => `${key}: ${name}`));
  if (left.length === 0) return [];
  const message = `is Delete, which skips actions that it cannot reverse: ${formatTruncatedList(left, MAX_NAMES)}; add actions with when: mode == "delete", or revert the execution that ran them`;
  return [
    { severity: 'warning', path: 'spec.mode', reason: 'NoDelete', message: asWarning('NoDelete', message) },
  ];
}
