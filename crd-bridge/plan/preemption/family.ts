/** Finds the executions that are nested in each other. The cache keeps that link for finished executions too. */
import { ANNOTATIONS } from '../../../api/core/group.js';
import { isTerminalExecution } from '../../../api/core/phase.js';
import { MAX_NESTING, readNesting } from '../../../api/plan/order/nesting.js';
import type { DRPlanExecution, ExecutionRecord } from '../../../api/plan/types.js';
import type { CachedExecution, DrDeps } from '../types.js';

type Executions = DrDeps['caches']['executions'];

/** Lists an execution and its ancestors, innermost first. The outermost one may have been deleted. */
function listLineage(
  executions: Executions,
  { metadata }: DRPlanExecution,
): { name: string; uid?: string }[] {
  const lineage: { name: string; uid?: string }[] = [metadata];
  for (let { annotations } = metadata; lineage.length <= MAX_NESTING;) {
    const parent = readNesting(annotations?.[ANNOTATIONS.nestedIn])?.parent;
    if (parent === undefined) break;
    lineage.push(parent);
    annotations = executions.get(metadata.namespace, parent.name)?.metadata.annotations;
  }
  return lineage;
}

/** Whether an execution has this UID, or is nested in the one that has it. */
export const isPartOf = (executions: Executions, execution: DRPlanExecution, uid: string): boolean =>
  listLineage(executions, execution).some((one) => one.uid === uid);

/** Lists an execution and those nested in it, as far as they have not finished. */
export const listOpenParts = (executions: Executions, uid: string): CachedExecution[] =>
  executions
    .list()
    .filter((one) => !isTerminalExecution(one.status?.phase) && isPartOf(executions, one, uid));

/** Finds the outermost execution, if it would react to the end of a nested one, for example with a rollback. */
export function findWaitingRoot(
  executions: Executions,
  nested: DRPlanExecution,
): DRPlanExecution | undefined {
  let inner = nested;
  for (const { name, uid } of listLineage(executions, nested).slice(1)) {
    const parent = executions.get(nested.metadata.namespace, name);
    if (parent === undefined || parent.metadata.uid !== uid || !waitsFor(parent, inner)) return undefined;
    inner = parent;
  }
  return inner === nested ? undefined : inner;
}

function waitsFor({ status }: DRPlanExecution, { metadata }: DRPlanExecution): boolean {
  const isGivenUp = (status?.stageStatuses ?? [])
    .flatMap(({ workflowExecutions = [] }) => workflowExecutions)
    .flatMap(({ actionStatuses = [] }) => actionStatuses)
    .some(({ phase, outputs }) => phase !== 'Running' && outputs?.planExecutionRef?.name === metadata.name);
  return !isGivenUp && status?.preemptedBy === undefined && !isTerminalExecution(status?.phase);
}

/**
 * Lists the runs of a plan that an execution replaces, because it preempts or is nested in a run that does: all earlier
 * runs of the preempted plan, and their nested runs. A run that has ended can have left a nested run open or Executed.
 *
 * @returns their UIDs
 */
export function listSuperseded(
  { executions, plans }: DrDeps['caches'],
  execution: DRPlanExecution,
  planName = execution.spec.planRef,
): string[] {
  const { namespace } = execution.metadata;
  const historyOf = (plan: string): ExecutionRecord[] =>
    plans.get(namespace, plan)?.status?.executionHistory ?? [];
  // A continuation replaces what its predecessors have replaced.
  const withEarlierParts = (link: { name: string; uid?: string }): { name: string; uid?: string }[] => {
    const earlier = executions.get(
      namespace,
      executions.get(namespace, link.name)?.spec.continueExecutionRef ?? '',
    );
    if (earlier === undefined) return [link];
    const known = historyOf(earlier.spec.planRef).map(({ uid }) => uid);
    return [
      link,
      ...[earlier.metadata, ...(earlier.status?.continues?.parts ?? [])].filter(({ uid }) =>
        known.includes(uid),
      ),
    ];
  };
  const preempted = listLineage(executions, execution)
    .flatMap(withEarlierParts)
    .flatMap(({ name, uid: own = '' }) => {
      const { spec } = executions.get(namespace, name) ?? {};
      const newestFirst = spec?.preempt === true ? historyOf(spec.planRef).map(({ uid = '' }) => uid) : [];
      return newestFirst.slice(newestFirst.indexOf(own) + 1);
    });
  return historyOf(planName).flatMap(({ name, uid = '' }) => {
    const run = executions.get(namespace, name);
    return preempted.some(
      (root) => root === uid || (run?.metadata.uid === uid && isPartOf(executions, run, root)),
    )
      ? uid
      : [];
  });
}

/** Those of them whose work it continues, so that a Create accepts their objects. Any other run's would be stale. */
export function listContinued(caches: DrDeps['caches'], execution: DRPlanExecution): string[] {
  const { executions, plans } = caches;
  const { namespace } = execution.metadata;
  const wasPreempted = ({ name }: { name: string }): boolean =>
    plans
      .get(namespace, executions.get(namespace, name)?.spec.planRef ?? execution.spec.planRef)
      // A later success has settled the incident.
      ?.status?.executionHistory?.find((entry) => entry.name === name || entry.phase === 'Succeeded')
      ?.preemptedBy !== undefined;
  const superseded = listSuperseded(caches, execution);
  return (plans.get(namespace, execution.spec.planRef)?.status?.executionHistory ?? []).flatMap(
    ({ name, uid = '' }) => {
      const run = executions.get(namespace, name);
      if (!superseded.includes(uid) || run?.status?.revertedBy !== undefined) return [];
      return (run === undefined ? [{ name }] : listLineage(executions, run)).some(wasPreempted)
        ? (run?.status?.continues?.origin ?? uid)
        : [];
    },
  );
}
