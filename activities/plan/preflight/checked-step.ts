/** What the preflight has found for one action. */
import type { PlannedStep } from '../../../api/plan/forecast/planned-steps.js';
import type { ActionType } from '../../../api/plan/types.js';
import type { PreflightFinding } from '../../core/finding.js';
import type { PredictedWrite } from './predicted.js';

/** The preflight results for one action. */
export interface ActionPreflight {
  /** The action's position, such as `0/1/2`. */
  at: string;
  stage: string;
  workflow: string;
  action: string;
  type: ActionType;
  findings: PreflightFinding[];
  /** The API server that it acts on, once that is known. */
  server?: string;
  /** The writes that the action would perform, without marks. */
  writes: Pick<PredictedWrite, 'operation' | 'object'>[];
}

export interface CheckedStep {
  step: PlannedStep;
  result: ActionPreflight;
}
