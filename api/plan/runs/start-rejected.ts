import { describeProblems, errorsOf } from '../../core/problem.js';
import type { Problem } from '../../core/problem.js';
import type { Refusal } from '../../core/refusal.js';
import type { Reason } from '../reasons.js';
import type { RenderReason } from '../template/render-scope.js';

/** Thrown to abort the preparation of a start from any call depth. Caught by `prepare`. */
export class StartRejectedError extends Error {
  readonly refusal: Refusal;
  constructor(refusal: Refusal) {
    super(refusal.message);
    this.refusal = refusal;
  }
}

/** Aborts the preparation of a start. */
export const rejectStart = (reason: Reason | RenderReason, message: string): never => {
  throw new StartRejectedError({ reason, message });
};

/** Aborts the preparation of a start if a check returned a rejection. */
export function throwIfRejected(refusal: Refusal | undefined): void {
  if (refusal !== undefined) throw new StartRejectedError(refusal);
}

/** Combines validation problems into one rejection. The first error supplies the reason. */
export function problemsToRefusal(problems: readonly Problem[]): Refusal {
  const errors = errorsOf(problems);
  return { reason: errors[0]?.reason ?? 'Invalid', message: describeProblems(errors) };
}
