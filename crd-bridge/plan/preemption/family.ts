/** Finds the runs that a preemption replaces (O2.7). */
import { isTerminalExecution } from '../../../api/core/phase.js';
import type { RunFinder } from '../../../api/plan/runs/graph.js';
import { listPartLinks, type RunLink } from '../../../api/plan/runs/links.js';
import { listNestingLevels } from '../../../api/plan/runs/relations.js';
import { listActionStatuses } from '../../../api/plan/status-actions.js';
import type { DRPlanExecution, ExecutionRecord } from '../../../api/plan/types.js';
import type { DrDeps } from '../types.js';

/** An execution and those that it is nested in, innermost first. The outermost one may have been deleted. */
const listLineage = (runs: RunFinder<DRPlanExecution>, run: DRPlanExecution): RunLink[] => [
  run.metadata,
  ...listNestingLevels(runs, run).map(({ link }) => link),
];

/** Finds the outermost execution, if it would react to the end of a nested one, for example with a rollback. */
export function findWaitingRoot(
  runs: RunFinder<DRPlanExecution>,
  nested: DRPlanExecution,
): DRPlanExecution | undefined {
  const levels = listNestingLevels(runs, nested);
  return levels.every(({ outer, inner }) => outer !== undefined && waitsFor(outer, inner))
    ? levels.at(-1)?.outer
    : undefined;
}

function waitsFor({ status }: DRPlanExecution, { metadata }: DRPlanExecution): boolean {
  const isGivenUp = listActionStatuses(status?.stageStatuses).some(
    ({ phase, outputs }) => phase !== 'Running' && outputs?.planExecutionRef?.name === metadata.name,
  );
  return !isGivenUp && status?.preemptedBy === undefined && !isTerminalExecution(status?.phase);
}

/**
 * Lists the runs of a plan that an execution replaces, because it preempts or is nested in a run that does: all earlier
 * runs of the preempted plan, and their nested runs. A run that has ended can have left a nested run open or Executed.
 *
 * @returns their UIDs
 */
export function listSuperseded(
  { graph, plans }: DrDeps['caches'],
  execution: DRPlanExecution,
  planName = execution.spec.planRef,
): string[] {
  const { namespace } = execution.metadata;
  const historyOf = (plan: string): ExecutionRecord[] =>
    plans.get(namespace, plan)?.status?.executionHistory ?? [];
  // A continuation replaces what its predecessors have replaced.
  const withEarlierParts = (link: RunLink): RunLink[] => {
    const name = graph.find(namespace, link)?.spec.continueExecutionRef ?? '';
    const earlier = graph.find(namespace, { name });
    if (earlier === undefined) return [link];
    const known = historyOf(earlier.spec.planRef).map(({ uid }) => uid);
    return [link, ...listPartLinks(earlier).filter(({ uid }) => known.includes(uid))];
  };
  const preempted = listLineage(graph, execution)
    .flatMap(withEarlierParts)
    .flatMap(({ name, uid: own = '' }) => {
      const { spec } = graph.find(namespace, { name }) ?? {};
      const newestFirst = spec?.preempt === true ? historyOf(spec.planRef).map(({ uid = '' }) => uid) : [];
      return newestFirst.slice(newestFirst.indexOf(own) + 1);
    });
  return historyOf(planName).flatMap(({ name, uid = '' }) => {
    const run = graph.find(namespace, { name, uid });
    const lineage = run === undefined ? [{ uid }] : listLineage(graph, run);
    return lineage.some((one) => preempted.includes(one.uid ?? '')) ? uid : [];
  });
}

/** Those of them whose work it continues, so that a Create accepts their objects. Any other run's would be stale. */
export function listContinued(caches: DrDeps['caches'], execution: DRPlanExecution): string[] {
  const { graph, plans } = caches;
  const { namespace } = execution.metadata;
  const wasPreempted = ({ name }: { name: string }): boolean =>
    plans
      .get(namespace, graph.find(namespace, { name })?.spec.planRef ?? execution.spec.planRef)
      // A later success has settled the incident.
      ?.status?.executionHistory?.find((entry) => entry.name === name || entry.phase === 'Succeeded')
      ?.preemptedBy !== undefined;
  const superseded = listSuperseded(caches, execution);
  return (plans.get(namespace, execution.spec.planRef)?.status?.executionHistory ?? []).flatMap(
    ({ name, uid = '' }) => {
      const run = graph.find(namespace, { name });
      if (!superseded.includes(uid) || run?.status?.revertedBy !== undefined) return [];
      return (run === undefined ? [{ name }] : listLineage(graph, run)).some(wasPreempted)
        ? (run?.status?.continues?.origin ?? uid)
        : [];
    },
  );
}
