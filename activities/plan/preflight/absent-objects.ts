/** Foresees that a Delete or a Wait names an object that is gone or has been renamed (O5.9). */
import { readsMode } from '../../../api/plan/when/when.js';
import { warningFinding } from '../../core/finding.js';
import type { AbsentObject } from '../../core/finding.js';
import { mayCure } from './cures.js';
import type { CheckedStep } from './preflight.js';

/**
 * @param steps those that a run may take, in order
 * @param isCertain whether every run takes a step
 */
export function warnOfAbsentObjects(
  steps: readonly CheckedStep[],
  isCertain: (step: CheckedStep) => boolean,
): void {
  for (const [index, checked] of steps.entries()) {
    if (!isCertain(checked) || dependsOnMode(checked)) continue;
    const { findings, type } = checked.result;
    for (const absent of findings.flatMap((finding) => finding.absent ?? [])) {
      const isExpected =
        steps.some((other) => writes(other, absent)) ||
        steps.slice(0, index).some((earlier) => mayCreate(earlier, absent));
      if (isExpected) continue;
      const result = type === 'Wait' ? 'the wait depends on another client' : 'nothing would be deleted';
      const message = `${absent.shown} does not exist, and no earlier step creates it, so ${result}; check whether it has been renamed`;
      findings.push({
        ...warningFinding('failed', type === 'Wait' ? 'NotFound.needed' : 'NotFound.toDelete', message),
        isHarmless: type !== 'Wait',
      });
    }
  }
}

/** A check without a mode also takes the steps of mode Delete, whose objects exist only after an install. */
const dependsOnMode = ({ step }: CheckedStep): boolean =>
  step.body.action.when !== undefined && readsMode(step.body.action.when);

/** The order does not matter: a Delete may clear the way for a later write, and a Wait may run beside one. */
const writes = ({ result }: CheckedStep, { kind, name }: AbsentObject): boolean =>
  result.writes.some(
    ({ operation, object }) =>
      operation !== 'Delete' && object.kind === kind && (name === undefined || object.metadata.name === name),
  );

/** A person may create it during an Approval. Another Wait creates nothing, and gets its own warning. */
const mayCreate = (earlier: CheckedStep, { kind }: AbsentObject): boolean =>
  earlier.result.type === 'Approval' ||
  (earlier.result.type !== 'Wait' && mayCure(earlier, { reason: 'NotFound', message: '', objectKind: kind }));
