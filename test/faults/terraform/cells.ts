/**
 * The fault matrix for Terraform runs: the point that a run has just reached, and the process that is killed there
 * (T16).
 */

/** The externally observable points of a run, in order. An operation's points are observed in its directory. */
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
export type Moment = (typeof MOMENTS)[number];

/** The processes that can be killed. A file-backed store is part of the server. */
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
export type Victim = (typeof VICTIMS)[number];

/** Whether the kill is immediate or delayed, so that it hits before or after other components learn of the step. */
export type Side = 'at once' | 'a moment later';

/** One fault. */
export interface Cell {
  moment: Moment;
  victim: Victim;
  side: Side;
}

/** Moments at which the run has a live runner or engine. */
const WITH_RUNNER: readonly Moment[] = ['plan-runner', 'apply-runner', 'begin', 'applying', 'half-applied'];
const WITH_ENGINE: readonly Moment[] = ['applying', 'half-applied'];

/** Returns every cell in which a fault can be injected. */
export function allCells(): Cell[] {
  return MOMENTS.flatMap((moment) =>
    VICTIMS.filter((victim) => isVictimRunning(moment, victim)).flatMap((victim) =>
      (['at once', 'a moment later'] as const).map((side) => ({ moment, victim, side })),
    ),
  );
}

function isVictimRunning(moment: Moment, victim: Victim): boolean {
  if (victim === 'runner') return WITH_RUNNER.includes(moment);
  if (victim === 'engine') return WITH_ENGINE.includes(moment);
  return true;
}

/** Formats a cell for reports. */
export const formatCell = ({ moment, victim, side }: Cell): string => `${moment}×${victim}, ${side}`;
