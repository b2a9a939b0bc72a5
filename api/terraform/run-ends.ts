/** Phases that a run ends in (T4.1). */
const ENDS = ['success', 'planned_and_finished', 'applied', 'failed', 'cancelled', 'apply_unknown'] as const;
/** A phase that a run ends in. */
export type EndPhase = (typeof ENDS)[number];

/** Phases of runs that have ended well. */
const GOOD_ENDS = ['success', 'planned_and_finished', 'applied'] as const satisfies EndPhase[];
/** One of them. */
export type GoodEnd = (typeof GOOD_ENDS)[number];

/** Whether a run has ended (T4.1). */
export const isEnd = (phase: string | undefined): phase is EndPhase => ENDS.some((end) => end === phase);

/** Whether a run has ended well. */
export const isGoodEnd = (phase: string | undefined): phase is GoodEnd =>
  GOOD_ENDS.some((end) => end === phase);
