/** The terminal phases of a run (T4.1). */
const ENDS = ['success', 'planned_and_finished', 'applied', 'failed', 'cancelled', 'apply_unknown'] as const;
export type EndPhase = (typeof ENDS)[number];

/** The terminal phases that mean success. */
const GOOD_ENDS = ['success', 'planned_and_finished', 'applied'] as const satisfies EndPhase[];
export type GoodEnd = (typeof GOOD_ENDS)[number];

export const isEnd = (phase: string | undefined): phase is EndPhase => ENDS.some((end) => end === phase);

export const isGoodEnd = (phase: string | undefined): phase is GoodEnd =>
  GOOD_ENDS.some((end) => end === phase);
