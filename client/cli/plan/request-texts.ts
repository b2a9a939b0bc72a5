import type { SteerVerb } from '../../../api/plan/steering/request.js';

/** The requests that answer a failure. */
export type FailureAnswer = Extract<SteerVerb, 'retry' | 'skip' | 'abort'>;
/** The requests that apply to a whole run. */
export type RunRequest = Exclude<SteerVerb, FailureAnswer>;

/** Texts for the help and the confirmation prompt. */
export const REQUEST_TEXTS: Record<SteerVerb, { summary: string; effect: string }> = {
  pause: {
    summary: 'pause a run',
    effect: 'No further action starts. Running actions continue, and the plan stays locked.',
  },
  resume: { summary: 'resume a paused run', effect: 'The run starts its next actions.' },
  'clean-up': {
    summary: 'end the hold of a drill',
    effect: 'The drill undoes its changes now.',
  },
  retry: {
    summary: 'retry the failed actions of a run',
    effect: 'The failed actions run again.',
  },
  skip: {
    summary: 'skip the failed actions of a run, or one that has not run',
    effect: 'The actions do not run or are not repeated, and their dependents run as if they had succeeded.',
  },
  abort: {
    summary: 'let a run fail that waits after a failure',
    effect: 'The run fails, as it would have without onFailure: Pause.',
  },
};
