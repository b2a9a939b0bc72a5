/** Apart from the schema, because workflows cannot import zod. */

/** The stages of a run, in order (T4.1). */
export const RUN_STAGES = [
  'pending',
  'fetching',
  'pre_plan_run_tasks',
  'init',
  'planning',
  'saving_plan',
  'post_plan_run_tasks',
  'apply_pending',
  'pre_apply_run_tasks',
  'restoring_plan',
  'applying',
  'saving_state',
  'post_apply_run_tasks',
  'completed',
] as const;
/** One of {@link RUN_STAGES}. */
export type RunStage = (typeof RUN_STAGES)[number];

/** The stages that a run can reach only with an apply permit. */
export const PERMITTED_STAGES: ReadonlySet<string> = new Set<RunStage>([
  'pre_apply_run_tasks',
  'restoring_plan',
  'applying',
  'saving_state',
  'post_apply_run_tasks',
]);
