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
const isPartOf = (executions: Executions, execution: DRPlanExecution, uid: string): boolean =>
  listLineage(executions, execution).some((one) => one.uid === uid);

/** Lists an execution and those nested in it, as far as they have not finished. */
export const listOpenParts = (executions: Executions, uid: string): CachedExecution[] =>
  executions
    .list()
    .filter((one) => !isTerminalExecution(one.status?.phase) && isPartOf(executions, one, uid));

/**
 * Lists the runs of a plan that an execution replaces, because it preempts or is nested in a run that does: the preempted
 * runs and their nested runs. Those of earlier preemptions count too, because the run that took over may have failed.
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
  const preempted = listLineage(executions, execution).flatMap(({ name }) => {
    const { spec } = executions.get(namespace, name) ?? {};
    return spec?.preempt === true
      ? historyOf(spec.planRef).flatMap(({ uid = '', preemptedBy }) => (preemptedBy ? uid : []))
      : [];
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
