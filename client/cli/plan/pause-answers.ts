/** The ways in which a user can resolve a paused run. */
export type PauseAnswer = 'retry' | 'skip' | 'abort';

/** Texts for the help and the confirmation prompt. */
export const PAUSE_ANSWERS: Record<PauseAnswer, { summary: string; effect: string }> = {
  retry: {
    summary: 'retry the failed actions of a paused run',
    effect: 'The failed actions of the stage are retried.',
  },
  skip: {
    summary: 'skip the failed actions of a paused run',
    effect: 'The failed actions of the stage are left as they are, and the plan continues.',
  },
  abort: {
    summary: 'abort a paused run',
    effect: 'The run fails, as it would have without the pause.',
  },
};
