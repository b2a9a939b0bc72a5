/** Counts executions and plans from the caches on each scrape. */
import { isTerminalExecution, PLAN_PHASES } from '../../../api/core/phase.js';
import { isActionType } from '../../../api/plan/actions/table.js';
import type { DRPlan } from '../../../api/plan/types.js';
import type { Informer } from '../../../kube/informer.js';
import { findCondition } from '../../core/conditions.js';
import { TROUBLES } from '../../core/trouble.js';
import { holds } from '../lock/plan-state.js';
import type { CachedExecution } from '../types.js';

/** The states reported for unfinished executions. */
export const STANDINGS = [
  'Pending',
  'Running',
  'AwaitingApproval',
  'Paused',
  'Cancelling',
  'Stalled',
] as const;
/**
 * One of {@link STANDINGS}. The last four also have an active run. `Stalled` means that the run cannot progress and is
 * not waiting for a user.
 */
export type Standing = (typeof STANDINGS)[number];

/** Known stall reasons. Any other reason is counted as `Other` to bound the label's cardinality. */
export const STALLS: ReadonlySet<string> = new Set([
  ...TROUBLES,
  'NoWorker',
  'NoSiteWorker',
  'WorkersBusy',
  'WorkflowTaskFailing',
  'SealKeyUnknown',
  'NotSealed',
  'Settling',
  'TemporalMismatch',
  'AdmissionNotReady',
  'PlanNotObserved',
]);

/** Counts of unfinished executions. */
export interface LiveRuns {
  standings: Map<Standing, number>;
  /** Stalled executions by the reason of their Progressing condition. A pause does not count as a stall. */
  stalls: Map<string, number>;
  /** Running actions by type. */
  running: Map<string, number>;
}

/**
 * Tracks the unfinished executions in a cache, so that a scrape never iterates over the finished ones, which can number
 * 100,000.
 */
export function watchLive(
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

export function countLive(live: Iterable<CachedExecution>): LiveRuns {
  const counted: LiveRuns = { standings: new Map(), stalls: new Map(), running: new Map() };
  for (const standing of STANDINGS) counted.standings.set(standing, 0);
  for (const execution of live) {
    const types = runningTypes(execution);
    for (const type of types) add(counted.running, isActionType(type) ? type : 'unknown');
    const stall = stallOf(execution);
    if (stall !== undefined) add(counted.stalls, stall);
    add(counted.standings, standingOf(execution, types, stall));
  }
  return counted;
}

function standingOf(
  { status }: CachedExecution,
  types: readonly (string | undefined)[],
  stall: string | undefined,
): Standing {
  if (status?.temporal === undefined) return 'Pending';
  if (stall !== undefined) return 'Stalled';
  const reason = findCondition(status.conditions, 'Progressing')?.reason;
  if (reason === 'Paused') return 'Paused';
  if (reason === 'Cancelling') return 'Cancelling';
  return types.includes('Approval') ? 'AwaitingApproval' : 'Running';
}

function stallOf({ status }: CachedExecution): string | undefined {
  const progressing = findCondition(status?.conditions, 'Progressing');
  if (progressing?.status !== 'False' || progressing.reason === 'Paused') return undefined;
  return STALLS.has(progressing.reason) ? progressing.reason : 'Other';
}

const runningTypes = ({ status }: CachedExecution): (string | undefined)[] =>
  (status?.stageStatuses ?? []).flatMap((stage) =>
    stage.phase !== 'Running'
      ? []
      : (stage.workflowExecutions ?? []).flatMap((workflow) =>
          (workflow.actionStatuses ?? []).flatMap(({ phase, type }) => (phase === 'Running' ? [type] : [])),
        ),
  );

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
    add(counted.phases, counted.phases.has(phase) ? phase : 'Unchecked');
    const holder = status?.currentExecution;
    if (holder === undefined) continue;
    const found = executions.get(metadata.namespace, holder.name);
    const isHeld =
      found !== undefined &&
      holds(holder, { name: found.metadata.name, uid: found.metadata.uid ?? '' }) &&
      !isTerminalExecution(found.status?.phase);
    add(counted.held, isHeld ? 'run' : 'nobody');
  }
  return counted;
}

const add = <K>(counts: Map<K, number>, key: K): void => {
  counts.set(key, (counts.get(key) ?? 0) + 1);
};
