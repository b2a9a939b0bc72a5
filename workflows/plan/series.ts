import type { ActionInput } from '../../api/plan/snapshot/run.js';
import type { ActionOutputs } from '../../api/plan/types.js';
import type { RefreshSignals } from '../core/refresh-signals.js';
import type { Approvals } from './approvals.js';
import type { RunBounds } from './contract.js';
import type { ActionTask } from './contract-tasks.js';

/** The inputs for a series of attempts, which is everything that one activity tries for one action. */
export interface SeriesSetup {
  input: ActionInput;
  /** The task without what `capture` records. */
  task: ActionTask;
  bounds: RunBounds;
  /** The time limit for all attempts of an undo, in milliseconds. */
  totalMs?: number;
  /** Reports what a step is waiting for. */
  report?: (message: string, outputs?: ActionOutputs) => void;
  /** Receives answers to approvals. Absent in an undo. */
  approvals?: Approvals;
  /** Receives refresh signals when a nested execution changes. */
  refreshes?: RefreshSignals;
}
