import type { Operator } from '../../../api/task-flow/operator.js';
import type { EditCheckOptions, EditOutcome } from './edit-trials.js';

/**
 * A test helper that edits every field of a running object's spec, and every annotation in `edits`, one at a time. Each
 * edited copy goes through admission, `observe` and `select`, which read the real cluster and peers. Nothing is written.
 *
 * @returns the outcome by path
 * @throws Error that lists each edit that has no effect, or another one than its rule states
 */
export async function checkEdits(
  operator: Operator,
  options: EditCheckOptions,
): Promise<Record<string, EditOutcome>> {
  // Imported lazily, as in `runOperator`.
  const { tryEveryEdit } = await import('./edit-trials.js');
  return tryEveryEdit(operator, options);
}
