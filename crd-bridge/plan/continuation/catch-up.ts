/** The rules for continuing a recovery that has succeeded, to do the steps that it has tolerated (S9.9). Pure. */
import { describeChoices } from '../../../api/plan/continuation.js';
import { DECISION_NEEDED } from '../../../api/plan/reasons/properties.js';
import { hasRecovered, isOwed, repeatsOwedStops } from '../../../api/plan/runs/owed-steps.js';
import type { ActionInput } from '../../../api/plan/snapshot/run.js';
import { formatActions } from '../../../api/plan/undo/revert-choices.js';
import { listSteps, needsName } from '../catch-up/steps.js';
import { rejectStart } from '../../../api/plan/runs/start-rejected.js';
import type { ContinuationRequest, OutlinedAction } from './actions.js';
import type { Choice } from './treatment.js';

export const catchesUp = ({ predecessor }: Pick<ContinuationRequest, 'predecessor'>): boolean =>
  hasRecovered(predecessor);

/** The command of a refused request, with the choices that it has made already. */
export function describeCommand(
  { predecessor, spec }: ContinuationRequest,
  choices: ReadonlyMap<string, Choice>,
  flags: readonly string[] = [],
): string {
  const { runMode = 'Planned' } = spec;
  const words = [
    predecessor.metadata.name,
    ...flags,
    ...(runMode === (predecessor.spec.runMode ?? 'Planned') ? [] : ['--run-mode', runMode]),
    ...[...choices].map(([position, choice]) => `--${choice} ${position}`),
  ];
  return `"drover continue ${words.join(' ')} --reason TEXT"`;
}

/**
 * Resolves `--owed` to the owed steps that the request has not named (S9.26).
 *
 * @throws StartRejectedError
 */
export function chooseOwedStops(
  request: ContinuationRequest,
  named: ReadonlyMap<string, Choice>,
): [string, Choice][] {
  const { spec, predecessor, snapshot, undoneRecovery } = request;
  if (!repeatsOwedStops(spec) || !catchesUp(request)) return [];
  const open = listSteps(predecessor, snapshot).filter(
    ({ status, position, type }) => isOwed(status) && !named.has(position) && type !== 'Approval',
  );
  const others = open.filter(needsName);
  if (others.length > 0)
    rejectStart(
      DECISION_NEEDED,
      `--owed does only stops, reads and steps with emergency.catchUp: true, and ${formatActions(others)} may do more, such as start the old site or copy its data; check the targets, then run ${describeCommand(request, named, ['--owed'])} with ${describeChoices(others.map(({ position }) => position))}`,
    );
  const stops = open.map(({ position }): [string, Choice] => [position, 'repeat']);
  if (stops.length > 0 && undoneRecovery !== undefined)
    rejectStart(
      DECISION_NEEDED,
      `--owed could stop the only live site, because the recovery is no longer in effect: ${undoneRecovery}; if you have moved back, end the run with "drover revert --skip-all"; if the new site is live, run ${describeCommand(request, new Map([...named, ...stops]))}`,
    );
  return stops;
}

export function assertChoosesOwedStep(
  { predecessor }: ContinuationRequest,
  outline: readonly OutlinedAction[],
): void {
  if (predecessor.status?.phase !== 'Succeeded') return;
  const owed = outline.filter(({ status }) => isOwed(status));
  if (!owed.some(({ treatment }) => treatment === 'repeat' || treatment === 'skip'))
    rejectStart(
      'NotContinuable',
      `execution "${predecessor.metadata.name}" has succeeded, so it can be continued only for the steps that it has tolerated; repeat or skip one of ${formatActions(owed)}`,
    );
}

/** The target is expected to be back. So an owed step has its normal limits, and a second failure fails the run. */
export function withNormalLimits(
  input: ActionInput,
  { status, treatment, isInFinally }: OutlinedAction,
): ActionInput {
  // A finally stage runs again unasked, perhaps while its own target is still down.
  if (!isOwed(status) || (isInFinally === true && treatment !== 'repeat')) return input;
  const { emergency: _, ...normal } = input;
  return normal;
}
