/**
 * Failed, cancelled or repeated runs that are still in effect. A run that repeats one records that attempt's values as its prior
 * state, so its revert alone does not restore the original state.
 */
import { nestingOf, startedAt } from '../runs/links.js';
import type { UnrevertedAttempt } from '../schema/attempts.js';
import type { DRPlanExecution, DRPlanStatus } from '../types.js';
import { asWarning, type Warning } from '../../core/warning.js';

export const ATTEMPTS_CONDITION = 'UnrevertedAttempts';
export const ATTEMPT_REASON = 'AttemptNotReverted';

/** The outer run decides for a nested revert, and states its decision (S5.63). */
export const takesAllAttempts = (revert: DRPlanExecution): boolean =>
  revert.spec.allAttempts ?? nestingOf(revert) === undefined;

/** The attempts that must be reverted after a run to restore the state before all of them, newest first. */
export function listAttemptsBefore(plan: DRPlanStatus | undefined, run: DRPlanExecution): string[] {
  const { unrevertedAttempts: attempts = [] } = plan ?? {};
  const { name, uid } = run.metadata;
  if (run.status?.drillCoverage !== undefined) return [];
  const successor = attempts.find((attempt) => attempt.uid === uid)?.repeatedBy ?? name;
  return attempts
    .filter(({ startTime }) => Date.parse(startTime ?? '') < startedAt(run))
    .filter(({ repeatedBy = successor }) => repeatedBy === successor)
    .map((attempt) => attempt.name);
}

/** The attempts that no successful run has repeated, newest first. */
export const listOpenAttempts = (attempts: readonly UnrevertedAttempt[] = []): string[] =>
  attempts.filter(({ repeatedBy }) => repeatedBy === undefined).map(({ name }) => name);

export function describeAttempts(names: readonly string[]): string {
  const list = names.map((name) => `"${name}"`).join(', ');
  return names.length === 1
    ? `the earlier attempt ${list} is not reverted, and its changes are still in effect`
    : `the earlier attempts ${list} are not reverted, and their changes are still in effect`;
}

/** For a status, once nothing newer is in effect. */
export const adviseOnAttempts = (names: readonly string[]): string =>
  `${describeAttempts(names)}; to restore the original state, run: drover revert ${names[0]}; to keep the changes, add --skip-all --reason TEXT`;

/** Admission's warnings begin with the reason, so that a client which shows its own can leave them out. */
export const toAdmissionWarning = (text: string): Warning =>
  asWarning('UnrevertedAttempts', `${ATTEMPT_REASON}: ${text}`);

/** For the confirmation of a revert with `allAttempts: false`. */
export function warnBeforeRevert(plan: DRPlanStatus | undefined, run: DRPlanExecution): Warning[] {
  const names = listAttemptsBefore(plan, run);
  return names.length === 0
    ? []
    : [asWarning('UnrevertedAttempts', `${describeAttempts(names)} after this revert`)];
}

/** For the confirmation of a new run. A failed `finally` stage, for example, leaves the plan Ready. */
export function warnBeforeRun(plan: DRPlanStatus | undefined): Warning[] {
  const names = listOpenAttempts(plan?.unrevertedAttempts);
  return names.length === 0
    ? []
    : [
        asWarning(
          'UnrevertedAttempts',
          `${describeAttempts(names)}; a new run repeats every step, so consider continuing or reverting "${names[0]}" first`,
        ),
      ];
}
