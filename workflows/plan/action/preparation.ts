import { ActivityFailure, CancelledFailure, isCancellation } from '@temporalio/workflow';
import { rootCauseMessage } from '../../core/failure.js';
import { SiteGone, siteGoneOutcome } from './calls.js';
import type { ActionOutcome, ActionTask, NotStarted, Spent } from '../contract/tasks.js';

/**
 * Calls an activity that prepares an effect. Returns its result, or the outcome of an action that cannot start.
 *
 * @param messages.cancelled the message if the activity is cancelled
 * @param messages.reason the action's reason if the activity fails
 * @param messages.problem the message if the activity fails, to which the cause is appended
 */
export async function prepareEffect<T extends { kind: string }>(
  { round }: Pick<ActionTask, 'round'>,
  prepare: () => Promise<T | NotStarted>,
  messages: { cancelled: string; reason: string; problem: string },
): Promise<{ ready: T & { spent?: Spent } } | { ended: ActionOutcome }> {
  const counts = { round, retryCount: 0 };
  try {
    const outcome = await prepare();
    if (!isNotStarted(outcome)) return { ready: outcome };
    const { kind, ...details } = outcome;
    return {
      ended:
        kind === 'skipped'
          ? { phase: 'Skipped', ...counts, ...details }
          : { phase: 'Failed', effect: 'None', ...counts, ...details },
    };
  } catch (error) {
    if (error instanceof SiteGone) return { ended: siteGoneOutcome(error, round, 'None') };
    if (!(error instanceof ActivityFailure) && !(error instanceof CancelledFailure)) throw error;
    const why = isCancellation(error)
      ? { reason: 'Cancelled', message: messages.cancelled }
      : { reason: messages.reason, message: `${messages.problem}: ${rootCauseMessage(error)}` };
    return { ended: { phase: 'Failed', ...why, effect: 'None', ...counts } };
  }
}

const isNotStarted = (outcome: { kind: string }): outcome is NotStarted =>
  outcome.kind === 'skipped' || outcome.kind === 'failed';
