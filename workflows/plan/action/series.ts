import type { CancellationScope } from '@temporalio/workflow';
import type { ActionInput } from '../../../api/plan/snapshot/run.js';
import type { ActionOutputs, Unreachable } from '../../../api/plan/types.js';
import type { RefreshSignals } from '../../core/refresh-signals.js';
import type { Approvals } from '../stage/approvals.js';
import type { RunBounds } from '../contract.js';
import type { ActionTask } from '../contract/tasks.js';
import type { SiteWatches } from './site-watch.js';

/** What a stage, or its rollback, provides so that an action can end without its target. */
export interface ActionControls {
  /** The scope of work that a cancel does not interrupt. Only a preemption or a forced skip cancels it. */
  shield: CancellationScope;
  /** The scope for settling, if something can interrupt even that. */
  settling?: CancellationScope;
  sites: SiteWatches;
  showUnreachable: (target: Unreachable | undefined) => void;
}

/** The inputs for a series of attempts, which is everything that one activity tries for one action. */
export interface SeriesSetup {
  input: ActionInput;
  /** The task without what `capture` records. */
  task: ActionTask;
  bounds: RunBounds;
  controls: ActionControls;
  /** The time limit for all attempts of an undo, in milliseconds. */
  totalMs?: number;
  /** Reports what a step is waiting for. */
  report?: (message: string, outputs?: ActionOutputs, unreachable?: Unreachable) => void;
  /** Receives answers to approvals. Absent in an undo. */
  approvals?: Approvals;
  /** Receives refresh signals when a nested execution changes. */
  refreshes?: RefreshSignals;
}
