/** Runs a fenced drill: preflight, stages, hold and clean-up (O4.2, O4.7). */
import { condition } from '@temporalio/workflow';
import { formatDuration } from '../../../api/core/duration.js';
import { formatTruncatedList } from '../../../api/core/text.js';
import { listPlacedInputs } from '../../../api/plan/drill/placed-inputs.js';
import { isPatched } from '../../core/patches.js';
import type { DrillTimes } from '../contract.js';
import type { CleanUpResult } from '../contract/updates.js';
import { checkActions } from './preview.js';
import { findRollbackDoubt } from './rollback-doubt.js';
import type { RunConclusion, RunContext } from './run-context.js';
import { concludeStages, runStages } from './stage-scheduler.js';
import { undoOwnEffects } from '../rollback/undoing.js';
import type { OwnUndo } from '../rollback/undoing.js';
import type { PreflightOutcome } from '../contract/preflight.js';
import { planUndo } from '../../../api/plan/undo/undo.js';
import { hasPendingFinally, runFinallyStages } from './finally.js';

/** How the cancel of a drill that exceeds its timeout is recorded. */
const VIA_TIMEOUT = 'DrillTimeout';
const MAX_LISTED = 20;

export async function runDrill(
  context: RunContext,
  { holdMs, timeoutMs }: DrillTimes,
): Promise<RunConclusion> {
  const dryRuns = listPlacedInputs(context.input.stages).filter(
    ({ action }) => action.skip?.reason === 'DryRun',
  );
  const checked = dryRuns.length === 0 ? undefined : await checkActions(context);
  await runStagesWithin(context, timeoutMs);
  const first = concludeDrill(context, checked && findDryRunProblem(dryRuns, checked));
  const conclusion = hasPendingFinally(context) ? await runFinallyStages(context, first) : first;
  if (conclusion.phase === 'Succeeded' && isLeftToParent(context)) {
    const message = `its changes stay until the clean-up of execution "${context.input.run.nesting?.parent.name}"`;
    return { ...conclusion, cleanUp: { reason: 'LeftToParent', message } };
  }
  if (holdMs > 0 && !context.isCancelled()) await holdResult(context, holdMs);
  const outcome = await cleanUpDrill(context);
  const { cleanUp } = outcome;
  if (cleanUp.reason !== 'DrillLeftovers') return { ...conclusion, ...outcome };
  const message = `${conclusion.message}; ${cleanUp.message}`;
  return { phase: 'Failed', reason: 'DrillCleanupFailed', message, ...outcome };
}

async function cleanUpDrill(context: RunContext): Promise<
  Pick<RunConclusion, 'undone' | 'unfinishedHooks' | 'undoneElsewhere' | 'undoMayRun'> & {
    cleanUp: CleanUpResult;
  }
> {
  const doubt = findRollbackDoubt(context);
  if (doubt !== undefined) {
    const message = `not cleaned up, because ${doubt}; check its pod, then revert this execution`;
    return { cleanUp: { reason: 'DrillLeftovers', message } };
  }
  const undo = await undoOwnEffects(context, 'cleaning up');
  const { undone, unfinishedHooks, undoneElsewhere, undoMayRun } = undo;
  return { cleanUp: describeCleanUp(context, undo), undone, unfinishedHooks, undoneElsewhere, undoMayRun };
}

/** The parent's later actions may need what this drill has made. In a history of release 0.2.0, it cleans up at once. */
const isLeftToParent = ({ input, stages, isCancelled }: RunContext): boolean =>
  input.run.nesting?.parentCleansUp === true &&
  !isCancelled() &&
  planUndo({ stages: input.stages, statuses: stages, undone: [] }).some(({ steps }) => steps.length > 0) &&
  isPatched('parent-cleans-up');

/** The timeout includes pauses, so that a forgotten drill does not keep its resources. */
async function runStagesWithin(context: RunContext, timeoutMs: number): Promise<void> {
  const { gate } = context.steering;
  let haveEnded = false;
  const stages = runStages(context).finally(() => (haveEnded = true));
  const isInTime = await condition(() => haveEnded && !gate.isClosed(), timeoutMs, {
    summary: 'drill timeout',
  });
  if (!isInTime)
    context.cancel(`the drill exceeded its timeout of ${formatDuration(timeoutMs)}`, VIA_TIMEOUT);
  await stages;
}

function findDryRunProblem(
  dryRuns: ReturnType<typeof listPlacedInputs>,
  checked: PreflightOutcome,
): string | undefined {
  if (checked.kind === 'failed') return `no action was checked by dry run: ${checked.message}`;
  const positions = new Set(checked.problemsAt);
  const failed = dryRuns.filter(({ position }) => positions.has(position));
  return failed.length === 0
    ? undefined
    : `the dry run found a problem in ${formatTruncatedList(
        failed.map(({ position, action }) => `${position} (${action.name})`),
        MAX_LISTED,
      )}; status.preflight has the details`;
}

function concludeDrill(context: RunContext, dryRunProblem: string | undefined): RunConclusion {
  const conclusion = concludeStages(context);
  const { via, reason = 'cancelled' } = context.cancelRequest() ?? {};
  // A cancel that ends the wait after a failure leaves no cancelled action behind.
  if (conclusion.phase !== 'Succeeded' && via === VIA_TIMEOUT)
    return { phase: 'Failed', reason: 'DrillTimeout', message: `${reason} (spec.drill.timeout)` };
  if (conclusion.phase === 'Cancelled') {
    return via === 'Preemption'
      ? { phase: 'Cancelled', reason: 'Preempted', message: reason }
      : { ...conclusion, message: 'the drill was cancelled' };
  }
  return conclusion.phase === 'Succeeded' && dryRunProblem !== undefined
    ? { phase: 'Failed', reason: 'DryRunFailed', message: dryRunProblem }
    : conclusion;
}

async function holdResult(context: RunContext, holdMs: number): Promise<void> {
  const isReleased = context.steering.beginHold();
  context.show({ holdUntil: new Date(Date.now() + holdMs).toISOString() });
  await condition(() => isReleased() || context.isCancelled(), holdMs, { summary: 'drill hold' });
  context.show({ holdUntil: undefined });
}

function describeCleanUp({ input, inUse }: RunContext, undo: OwnUndo): CleanUpResult {
  const { missing, irreversible, failed, unconfirmed } = undo;
  const names = new Map(
    listPlacedInputs(input.stages).map(({ position, action }) => [position, action.name]),
  );
  const formatActions = (positions: readonly string[]): string =>
    formatTruncatedList(
      positions.map((at) => (names.has(at) ? `${at} (${names.get(at)})` : at)),
      MAX_LISTED,
    );
  const leftovers = missing.filter((position) => !irreversible.includes(position));
  if (failed !== undefined || leftovers.length > 0) {
    const cause = failed === undefined ? '' : `the clean-up stopped: ${failed.message ?? failed.name}; `;
    const first = inUse().length === 0 ? '' : 'a real run uses the same targets, so revert that first, then ';
    const message = `${cause}not undone: ${formatActions(leftovers)}; ${first}revert this execution to finish the clean-up`;
    return { reason: 'DrillLeftovers', message };
  }
  const running =
    unconfirmed.length === 0
      ? ''
      : `; removed workloads may still be running in ${formatTruncatedList(unconfirmed, MAX_LISTED)}`;
  return irreversible.length === 0
    ? { reason: 'Undone', message: `everything that the drill did was undone${running}` }
    : {
        reason: 'RequestsNotUndone',
        message: `everything was undone except the HTTP requests without a rollback: ${formatActions(irreversible)}${running}`,
      };
}
