/** Default of `spec.startDeadlineSeconds`. */
export const START_DEADLINE_SECONDS = 900;

/** A smaller group starts well within the default. */
const SMALL_GROUP = 100;

/** The deadline of runs that are requested together, and so queue behind each other (S5.16). Undefined means the default. */
export const groupDeadlineSeconds = (runs: number): number | undefined =>
  runs > SMALL_GROUP ? Math.ceil((START_DEADLINE_SECONDS * runs) / SMALL_GROUP) : undefined;
