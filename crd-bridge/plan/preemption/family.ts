/** Finds the runs that a preemption or an Emergency run replaces (O2.7, O2.13). */
import { isTerminalExecution } from '../../../api/core/phase.js';
import type { RunFinder } from '../../../api/plan/runs/graph.js';
import { isOpenRun, listPartLinks, type RunLink } from '../../../api/plan/runs/links.js';
import { listNestingLevels } from '../../../api/plan/runs/relations.js';
import { listActionStatuses } from '../../../api/plan/status-actions.js';
import type { DRPlanExecution, ExecutionRecord } from '../../../api/plan/types.js';
import type { DrDeps } from '../types.js';

/**
 * An execution and those that it is nested in, innermost first. The outermost one may have been deleted. A user's
 * continuation of a nested run is that user's own until it has ended.
 */
const listLineage = (runs: RunFinder<DRPlanExecution>, run: DRPlanExecution): RunLink[] => [
  run.metadata,
  ...listNestingLevels(runs, run, isOpenRun(run) ? 'execution' : 'chain').map(({ link }) => link),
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
 * Lists the runs of a plan that an execution replaces, also as part of an outer run. A preemption, and an Emergency run
 * after an unfinished failback, replace all earlier runs of the plan, and any other Emergency run the failed attempts.
 * That includes their nested runs, because a run that
 * has ended can have left one open or Executed.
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
  const own = listLineage(graph, execution).flatMap(withEarlierParts);
  const isOtherAttempt = ({ operationType, phase, uid }: ExecutionRecord): boolean =>
    operationType === 'Execute' &&
    (phase === 'Failed' || phase === 'Cancelled') &&
    !own.some((link) => link.uid === uid);
  const replaced = own
    .flatMap((link) => {
      const { spec } = graph.find(namespace, { name: link.name }) ?? {};
      if (spec === undefined) return [];
      const newestFirst = historyOf(spec.planRef);
      const earlier = newestFirst.slice(newestFirst.findIndex(({ uid }) => uid === link.uid) + 1);
      if (spec.preempt === true) return earlier;
      if (spec.operationType !== 'Execute' || spec.runMode !== 'Emergency') return [];
      const isReversing = plans.get(namespace, spec.planRef)?.status?.reversalBegunBy !== undefined;
      return isReversing ? earlier : earlier.filter(isOtherAttempt);
    })
    .map(({ uid = '' }) => uid);
  return historyOf(planName).flatMap(({ name, uid = '' }) => {
    const run = graph.find(namespace, { name, uid });
    const lineage = run === undefined ? [{ uid }] : listLineage(graph, run);
    return lineage.some((one) => replaced.includes(one.uid ?? '')) ? uid : [];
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
