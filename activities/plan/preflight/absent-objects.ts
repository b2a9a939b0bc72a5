/** Foresees that a Delete or a Wait names an object that is gone or has been renamed (O5.9). */
import { readsMode } from '../../../api/plan/when/when.js';
import { problemFinding, warningFinding } from '../../core/finding.js';
import type { AbsentObject } from '../../core/finding.js';
import { findCreator } from './creators.js';
import type { CheckedStep } from './checked-step.js';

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
      // Another Wait creates nothing, and gets its own warning.
      const earlier = steps.slice(0, index).filter(({ result }) => result.type !== 'Wait');
      const missing = {
        ...problemFinding({ reason: 'NotFound', message: '' }),
        object: { kind: absent.kind, name: absent.name },
      };
      const isExpected =
        steps.some((other) => writes(other, absent)) ||
        earlier.some(hasUnseenEffects) ||
        findCreator(missing, checked, earlier) !== undefined;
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

/** A Wait is how a plan names what such a step creates, so it must not be warned of. */
function hasUnseenEffects({ step, result: { type, writes: written } }: CheckedStep): boolean {
  const { http } = step.body.action;
  if (http !== undefined) return !['GET', 'HEAD'].includes(http.method ?? 'GET') || http.until !== undefined;
  return (
    ['Approval', 'Exec', 'Job', 'Terraform'].includes(type) ||
    written.some(
      ({ object: { apiVersion = '', kind } }) =>
        kind === 'Job' || (apiVersion.includes('.') && !apiVersion.includes('.k8s.io/')),
    )
  );
}
