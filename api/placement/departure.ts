/** The last move of an application as its object shows it, for a reader that has not requested it (P28.9). Pure. */
import { parseDuration } from '../core/duration.js';
import { primaryClusterOf } from './control.js';
import { evacuationProgressOf, type EvacuationStage } from './evacuation.js';
import { moveOf } from './move.js';
import { recordedPlanOf } from './recorded-plan.js';
import type { DRPlacementControl } from './types.js';

export interface Departure {
  from: string;
  stage: EvacuationStage;
  /** When its cleanup ended, in Unix milliseconds. */
  endedAt?: number;
}

/** Undefined for a deployment, a test, and an application that stays where it is. */
export function findDeparture(control: DRPlacementControl): Departure | undefined {
  const [move, primary, plan] = [moveOf(control.spec), primaryClusterOf(control), recordedPlanOf(control)];
  const isDeleting = control.metadata.deletionTimestamp !== undefined;
  if (move.action === undefined || move.dryRun || primary === undefined || isDeleting) return undefined;
  const { stage } = evacuationProgressOf(control, move, 'Available');
  if (primary !== move.cluster) return { from: primary, stage };
  if (plan?.target !== primary || plan.home === primary || plan.sequence === 'revert') return undefined;
  const durationMs = parseDuration(control.status?.actionDuration ?? '') ?? 0;
  return { from: plan.home, stage, endedAt: plan.done && (Date.parse(plan.startedAt) || 0) + durationMs };
}
