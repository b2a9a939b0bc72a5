/** Runs a Preview, which checks every action by dry run and changes nothing (O4.9). */
import { isCancellation } from '@temporalio/workflow';
import type { Refusal } from '../../../api/core/refusal.js';
import { countOf } from '../../../api/core/text.js';
import type { EndReason } from '../../../api/plan/reasons/properties.js';
import type { PreflightOutcome } from '../contract/preflight.js';
import { runPreflight, runRiskCheck } from '../preflight.js';
import type { RunConclusion, RunContext } from './run-context.js';

/** Runs the preflight and shows its report in status. A cancel ends it with reason `Cancelled`. */
export async function checkActions(context: RunContext): Promise<PreflightOutcome> {
  try {
    const outcome = await context.forward.run(() => runPreflight(context.input.run));
    if (outcome.kind === 'checked') context.show({ preflight: outcome.report });
    return outcome;
  } catch (error) {
    if (!isCancellation(error)) throw error;
    return { kind: 'failed', reason: 'Cancelled', message: 'cancelled before the actions were checked' };
  }
}

export async function runPreview(context: RunContext): Promise<RunConclusion> {
  const outcome = await checkActions(context);
  const cause =
    outcome.kind === 'checked'
      ? { reason: 'DryRun', message: 'a preview only checks this by dry run' }
      : { reason: outcome.reason, message: 'not checked' };
  context.stages.forEach((_, index) => context.skip(index, cause));
  if (outcome.kind === 'failed') {
    // The check passes on any reason of the validation, none of which means that a run was lost.
    const { reason, message } = outcome as Refusal<EndReason>;
    return { phase: reason === 'Cancelled' ? 'Cancelled' : 'Failed', reason, message };
  }
  const { problems, warnings, untried, outage } = outcome.report;
  if (outage !== undefined && outage.verdict !== 'Recovers')
    return { phase: 'Failed', reason: 'PreviewProblems', message: outage.message };
  const counts = `${countOf(problems, 'action')} would fail, ${warnings} with warnings, ${untried} not tried; nothing was changed`;
  if (problems > 0)
    return {
      phase: 'Failed',
      reason: 'PreviewProblems',
      message: `${counts}; status.preflight has the details`,
    };
  const success: RunConclusion = { phase: 'Succeeded', reason: 'Completed', message: counts };
  return context.input.checksRisks === true ? ((await previewRefusal(context)) ?? success) : success;
}

/** A preview does not pass a run that its check before the first write would refuse (O5.24). */
async function previewRefusal(context: RunContext): Promise<RunConclusion | undefined> {
  const refusal = await context.forward.run(() => runRiskCheck(context.input));
  if (context.isCancelled())
    return { phase: 'Cancelled', reason: 'Cancelled', message: 'cancelled before the plan was checked' };
  if (!refusal) return undefined;
  return {
    phase: 'Failed',
    reason: 'PreviewProblems',
    message: `a run would be refused: ${refusal.message}`,
  };
}
