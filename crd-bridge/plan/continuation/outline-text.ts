/** What admission reports to the user before a continuation starts (S9.7). Pure. */
import { OUTLINE_LABELS } from '../../../api/plan/continuation.js';
import { writesObjects } from '../../../api/plan/read-back/writing-actions.js';
import { resolveBody } from '../../../api/plan/snapshot/snapshot.js';
import { describePause, describeResultAges } from '../../../api/plan/steering/kept-results.js';
import { findActivePause } from '../../../api/plan/steering/waiting.js';
import { findPlacedAction, formatActions } from '../../../api/plan/undo/revert-choices.js';
import type { ContinuationRequest, OutlinedAction } from './actions.js';
import { catchesUp } from './catch-up.js';
import { describeFinally, listStartedInFinally } from './finally.js';
import { isChanged } from './outline.js';
import { effectOf, isHarmless } from './treatment.js';
import { asWarning, type Warning } from '../../../api/core/warning.js';

const LABELS = {
  keep: 'kept',
  run: 'runs',
  resume: 'unknown',
  undecided: 'unknown',
  repeat: 'repeats',
  skip: 'skips',
} as const;

/** @param now Unix milliseconds */
export function describeOutline(
  request: ContinuationRequest,
  outline: readonly OutlinedAction[],
  now: number,
): Warning[] {
  const labelOf = (one: OutlinedAction): string =>
    LABELS[one.treatment === 'resume' && effectOf(one) === 'Done' ? 'run' : one.treatment];
  const lines = OUTLINE_LABELS.flatMap((label) => {
    const some = outline.filter((one) => one.input.skip === undefined && labelOf(one) === label);
    return some.length === 0 ? [] : asWarning('Outline', `${label}: ${formatActions(some)}`);
  });
  const kept = outline.filter(({ treatment }) => treatment === 'keep');
  const checks = kept.filter((action) => canBecomeStale(request, action));
  const ages = describeResultAges(
    checks.map(({ status, path }) => ({ ...status, name: path })),
    now,
  );
  const started = listStartedInFinally(outline);
  return [
    ...warnAboutPause(request, now),
    ...warnAboutConditions(request, kept),
    ...warnAboutIgnoredRepeats(request, outline),
    ...(started.length === 0 ? [] : [asWarning('FinallyHasRun', describeFinally(started))]),
    ...lines,
    ...(ages === undefined ? [] : [asWarning('Outline', `checked: ${ages}`)]),
    ...describeReadBack(request, kept),
  ];
}

function describeReadBack(request: ContinuationRequest, kept: readonly OutlinedAction[]): Warning[] {
  const hasWrite = kept.some(({ status }) => status.phase === 'Succeeded' && writesObjects(status));
  if (!hasWrite || catchesUp(request)) return [];
  const result =
    request.snapshot.runMode === 'Emergency'
      ? 'is repeated if that is safe, and otherwise needs your decision'
      : 'needs your decision';
  return [
    asWarning('Outline', `undone: the kept writes are read back first, and one that is undone ${result}`),
  ];
}

/** A check, an approval or a login. A message and a timer have no result. */
function canBecomeStale({ snapshot }: ContinuationRequest, action: OutlinedAction): boolean {
  const { type, wait, secretOutputs } = resolveBody(snapshot, action.at).action;
  return (
    secretOutputs !== undefined || (isHarmless(action) && type !== 'Notify' && wait?.duration === undefined)
  );
}

/** The cancel that ended a paused run has not resolved what the user paused it for. */
function warnAboutPause({ predecessor: { metadata, status } }: ContinuationRequest, now: number): Warning[] {
  const pause =
    status?.phase === 'Succeeded' ? undefined : findActivePause({ interventions: status?.interventions });
  return pause === undefined
    ? []
    : [
        asWarning(
          'PauseNotResumed',
          `execution "${metadata.name}" was paused and not resumed, and its continuation does not wait; paused ${describePause(pause, now)}`,
        ),
      ];
}

function warnAboutConditions(request: ContinuationRequest, kept: readonly OutlinedAction[]): Warning[] {
  const stale = kept.filter(({ status }) => status.reason === 'WhenFalse');
  return stale.length === 0 || !isChanged(request)
    ? []
    : [
        asWarning(
          'StaysSkipped',
          `the run mode or a parameter changes, but later steps have run, so these actions stay skipped by their conditions unless you --repeat them: ${formatActions(stale)}`,
        ),
      ];
}

function warnAboutIgnoredRepeats(
  { spec }: ContinuationRequest,
  outline: readonly OutlinedAction[],
): Warning[] {
  const ignored = (spec.repeatActions ?? []).flatMap((entry) => {
    const found = findPlacedAction(entry, outline, 'the execution');
    return typeof found !== 'string' && found.treatment === 'keep' ? found : [];
  });
  return ignored.length === 0
    ? []
    : [
        asWarning(
          'RepeatIgnored',
          `with --preempt, a write that has succeeded is not repeated; to repeat it, cancel the run first: ${formatActions(ignored)}`,
        ),
      ];
}
