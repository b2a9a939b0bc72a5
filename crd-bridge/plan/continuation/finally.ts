/** The rules for continuing a run whose finally stage has started. Pure. */
import { needsOverride } from '../../../api/plan/continuation.js';
import { formatActions } from '../../../api/plan/undo/revert-choices.js';
import { rejectStart } from '../../../api/plan/runs/start-rejected.js';
import { effectOf } from './treatment.js';
import { type ContinuationRequest, type LocatedAction } from './actions.js';

export const listStartedInFinally = (actions: readonly LocatedAction[]): LocatedAction[] =>
  actions.filter(
    (action) =>
      action.isInFinally === true && (action.status.phase === 'Failed' || effectOf(action) !== 'None'),
  );

/** Only its round shows that an action ran before a continuation that did not reach it. */
export const hasFinallyRunInChain = (actions: readonly LocatedAction[]): boolean =>
  listStartedInFinally(actions).length > 0 ||
  actions.some(
    ({ isInFinally, status }) =>
      isInFinally === true && status.round !== undefined && status.reason !== 'WhenFalse',
  );

export const describeFinally = (started: readonly LocatedAction[]): string =>
  `a finally stage may have ended what the remaining steps rely on, such as a maintenance window: ${formatActions(started)}${
    started.some(({ status }) => status.outputs?.stopUnconfirmed !== undefined)
      ? '; it may still be running, and starts again'
      : ''
  }`;

export function assertMayFollowFinally(
  { spec, predecessor }: ContinuationRequest,
  actions: readonly LocatedAction[],
): void {
  const started = listStartedInFinally(actions);
  if (started.length > 0 && !needsOverride(spec))
    rejectStart(
      'FinallyHasRun',
      `${describeFinally(started)}; run "drover continue ${predecessor.metadata.name} --reason TEXT" with --repeat ACTION to begin it again, or with --force (spec.repeatActions, spec.force)`,
    );
}
