/** Where faults strike runs of Terraform: what a run has just reached, and who is killed there (T16). */

/** What can be seen of a run from outside, in its order. Those of an operation are seen in its folder. */
export const MOMENTS = [
  'created',
  'fetching',
  'pre_plan_run_tasks',
  'plan-runner',
  'plan-result',
  'post_plan_run_tasks',
  'apply_pending',
  'pre_apply_run_tasks',
  'apply-runner',
  'begin',
  'applying',
  'half-applied',
  'apply-result',
  'saving_state',
  'post_apply_run_tasks',
] as const;
/** One of {@link MOMENTS}. */
export type Moment = (typeof MOMENTS)[number];

/** Who is killed. A store in files is part of the server. */
export const VICTIMS = [
  'worker',
  'runner',
  'engine',
  'server',
  'store',
  'bridge',
  'temporal',
  'apiserver',
] as const;
/** One of {@link VICTIMS}. */
export type Victim = (typeof VICTIMS)[number];

/** At once, or a moment later: before and after what follows has been told to others. */
export type Side = 'at once' | 'a moment later';

/** One fault. */
export interface Cell {
  moment: Moment;
  victim: Victim;
  side: Side;
}

/** Moments at which a runner or an engine of the run is alive. */
const WITH_RUNNER: readonly Moment[] = [
  'plan-runner',
  'apply-runner',
  'begin',
  'applying',
  'half-applied',
  'apply-result',
];
const WITH_ENGINE: readonly Moment[] = ['applying', 'half-applied'];

/** Every cell that can be struck. */
export function allCells(): Cell[] {
  return MOMENTS.flatMap((moment) =>
    VICTIMS.filter((victim) => isThere(moment, victim)).flatMap((victim) =>
      (['at once', 'a moment later'] as const).map((side) => ({ moment, victim, side })),
    ),
  );
}

function isThere(moment: Moment, victim: Victim): boolean {
  if (victim === 'runner') return WITH_RUNNER.includes(moment);
  if (victim === 'engine') return WITH_ENGINE.includes(moment);
  return true;
}

/** The name of a cell, as in reports. */
export const nameOf = ({ moment, victim, side }: Cell): string => `${moment}×${victim}, ${side}`;
