import { cutText } from '../../core/text.js';
import type { ActionStatus } from '../types.js';

/** Every status update repeats the list. Attempts with answers are always kept, and numbers show a gap. */
const MAX_ATTEMPTS = 20;
const MAX_MESSAGE_CHARACTERS = 500;

/** Whether a user has repeated the action after its success. */
export const hasSucceededBefore = ({ earlierAttempts = [] }: ActionStatus): boolean =>
  earlierAttempts.some(({ succeeded }) => succeeded === true);

/** Adds an action's result to its earlier attempts (O2.10). */
export function recordAttempt(action: ActionStatus, continued?: boolean): void {
  const { earlierAttempts = [], startTime, completionTime, reason, message = '', effect, outputs } = action;
  const answers = outputs?.approval?.answers ?? [];
  const all = [
    ...earlierAttempts,
    {
      number: (earlierAttempts.at(-1)?.number ?? 0) + 1,
      startTime,
      completionTime,
      reason,
      message: cutText(message, MAX_MESSAGE_CHARACTERS, '…'),
      effect,
      continued,
      succeeded: action.phase === 'Succeeded' || undefined,
      answers: answers.length === 0 ? undefined : answers,
    },
  ];
  const firstSuccess = all.findIndex(({ succeeded }) => succeeded);
  action.earlierAttempts = all.filter(
    (attempt, index) =>
      [0, firstSuccess].includes(index) || index > all.length - MAX_ATTEMPTS || attempt.answers !== undefined,
  );
  // The old question must not look open until the new one is asked.
  if (outputs?.approval !== undefined) delete action.outputs;
}
