import { toCel } from '../../../../api/core/expressions/cel.js';
import type { ObjectReference } from '../../../../api/core/schema.js';
import type { KubeObject } from '../../../../kube/object.js';
import { declaresOutputs } from '../../attempt/handler.js';
import type { Attempt, AttemptResult } from '../../attempt/handler.js';

/**
 * Makes the written objects available to the action's declared outputs, in the order of its `resourceRefs` (S8.2).
 * Deleted objects are left out.
 */
export function withObjectSource(
  result: AttemptResult,
  written: readonly { reference: ObjectReference; stored: KubeObject | null }[],
  attempt: Attempt,
): AttemptResult {
  if (result.kind !== 'succeeded' || !declaresOutputs(attempt)) return result;
  const stored = new Map(written.map((one) => [one.reference, one.stored]));
  const objects = (result.outputs?.resourceRefs ?? [])
    .flatMap((reference) => stored.get(reference) ?? [])
    .map(toCel);
  return { ...result, source: { variables: { object: objects[0] ?? null, objects } } };
}
