/** Counts executions and plans from the caches on each scrape. */
import { isTerminalExecution, PLAN_PHASES } from '../../../api/core/phase.js';
import { isActionType } from '../../../api/plan/actions/table.js';
import { listActiveActions } from '../../../api/plan/status-actions.js';
import type { DRPlan } from '../../../api/plan/types.js';
import type { Informer } from '../../../kube/informer.js';
import { findCondition } from '../../core/status/conditions.js';
import { TRANSIENT_PROBLEM_REASONS } from '../../core/reconcile-problem.js';
import { isPlanLockHeldBy } from '../lock/plan-state.js';
import type { CachedExecution } from '../types.js';

/** The states reported for unfinished executions. */
export const LIVE_RUN_STATES = [
  'Pending',
  'Running',
  'AwaitingApproval',
  'Paused',
  'Cancelling',
  'Stalled',
] as const;
/**
 * One of {@link LIVE_RUN_STATES}. The last four also have an active run. `Stalled` means that the run cannot progress and is
 * not waiting for a user.
 */
export type LiveRunState = (typeof LIVE_RUN_STATES)[number];

/** Known stall reasons. Any other reason is counted as `Other` to bound the label's cardinality. */
export const STALL_REASONS: ReadonlySet<string> = new Set([
  ...TRANSIENT_PROBLEM_REASONS,
  'NoWorker',
  'NoSiteWorker',
  'WorkersBusy',
  'WorkflowTaskFailing',
  'ActivityFailing',
  'SealKeyUnknown',
  'NotSealed',
  'Settling',
  'TemporalMismatch',
  'AdmissionNotReady',
  'PlanNotObserved',
]);

/** Reasons of `Progressing=False` that users cause or must answer. A proposal has the last three before it starts. */
const WAIT_REASONS: ReadonlySet<string> = new Set([
  'Paused',
  'PausedByUser',
  'Holding',
  'AwaitingApproval',
  'Approved',
  'Rejected',
]);

/** Counts of unfinished executions. */
export interface LiveRunCounts {
  states: Map<LiveRunState, number>;
  /** Stalled executions by the reason of their Progressing condition. A pause does not count as a stall. */
  stalls: Map<string, number>;
  /** Running actions by type. */
  running: Map<string, number>;
}

/**
 * Tracks the unfinished executions in a cache, so that a scrape never iterates over the finished ones, which can number
 * 100,000.
 */
export function trackLiveExecutions(
  executions: Pick<Informer<CachedExecution>, 'onChange'>,
): () => Iterable<CachedExecution> {
  const live = new Map<string, CachedExecution>();
  executions.onChange(({ kind, object }) => {
    const uid = object.metadata.uid ?? '';
    if (kind === 'set' && !isTerminalExecution(object.status?.phase)) live.set(uid, object);
    else live.delete(uid);
  });
  return () => live.values();
}

export function countLiveExecutions(live: Iterable<CachedExecution>): LiveRunCounts {
  const counted: LiveRunCounts = { states: new Map(), stalls: new Map(), running: new Map() };
  for (const standing of LIVE_RUN_STATES) counted.states.set(standing, 0);
  for (const execution of live) {
    const types = listActiveActions(execution.status?.stageStatuses).map(({ type }) => type);
    for (const type of types) increment(counted.running, isActionType(type) ? type : 'unknown');
    const stall = findStallReason(execution);
    if (stall !== undefined) increment(counted.stalls, stall);
    increment(counted.states, classifyExecution(execution, types, stall));
  }
  return counted;
}

function classifyExecution(
  { status }: CachedExecution,
  types: readonly (string | undefined)[],
  stall: string | undefined,
): LiveRunState {
  if (status?.temporal === undefined) return 'Pending';
  if (stall !== undefined) return 'Stalled';
  const reason = findCondition(status.conditions, 'Progressing')?.reason;
  if (reason === 'Paused' || reason === 'PausedByUser') return 'Paused';
  if (reason === 'Cancelling') return 'Cancelling';
  return types.includes('Approval') ? 'AwaitingApproval' : 'Running';
}

function findStallReason({ status }: CachedExecution): string | undefined {
  const progressing = findCondition(status?.conditions, 'Progressing');
  if (progressing?.status !== 'False' || WAIT_REASONS.has(progressing.reason)) return undefined;
  return STALL_REASONS.has(progressing.reason) ? progressing.reason : 'Other';
}

export interface PlanCounts {
  /** Plans by phase. `Unchecked` counts plans that have not been reconciled yet. */
  phases: Map<string, number>;
  /** Locked plans by holder: an active execution (`run`), or a finished or deleted one (`nobody`). */
  held: Map<'run' | 'nobody', number>;
}

/** Counts plans by phase and by lock holder. */
export function countPlans(
  plans: Iterable<DRPlan>,
  executions: Pick<Informer<CachedExecution>, 'get'>,
): PlanCounts {
  const counted: PlanCounts = {
    phases: new Map([...PLAN_PHASES, 'Unchecked'].map((phase) => [phase, 0])),
    held: new Map([
      ['run', 0],
      ['nobody', 0],
    ]),
  };
  for (const { metadata, status } of plans) {
    const phase = status?.phase ?? '';
    increment(counted.phases, counted.phases.has(phase) ? phase : 'Unchecked');
    const holder = status?.currentExecution;
    if (holder === undefined) continue;
    const found = executions.get(metadata.namespace, holder.name);
    const isHeld =
      found !== undefined &&
      isPlanLockHeldBy(holder, { name: found.metadata.name, uid: found.metadata.uid ?? '' }) &&
      !isTerminalExecution(found.status?.phase);
    increment(counted.held, isHeld ? 'run' : 'nobody');
  }
  return counted;
}

const increment = <K>(counts: Map<K, number>, key: K): void => {
  counts.set(key, (counts.get(key) ?? 0) + 1);
};
