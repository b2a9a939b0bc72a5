/** Decides which runs a failback reverses (S5.66). The functions are pure. */
import { isRealRun } from '../../../api/plan/effects/recorded.js';
import type { RunGraph } from '../../../api/plan/runs/graph.js';
import {
  byNewestStart,
  hasStarted,
  isOpenRun,
  listPartLinks,
  startedAt,
} from '../../../api/plan/runs/links.js';
import { isCatchUp } from '../../../api/plan/runs/owed-steps.js';
import { followChain, listFamily } from '../../../api/plan/runs/relations.js';
import { isRevertedOrReversed } from '../../../api/plan/runs/reversal.js';
import type { DRPlan, DRPlanExecution, DRPlanStatus } from '../../../api/plan/types.js';
import { setCondition } from '../../core/status/conditions.js';
import { EXECUTED_CONDITION, findExecutionInEffect } from '../lock/plan-state.js';
import type { CachedExecution } from '../types.js';

type Graph = RunGraph<CachedExecution>;
type Period = { startTime?: string | undefined; completionTime?: string | undefined };

/** A successful run of a plan that `spec.reversedBy` names. */
export interface Failback extends Period {
  name: string;
  uid: string;
}

/** A catch-up only completes a recovery, whose first success has counted. */
export const canReverse = (run: DRPlanExecution): boolean =>
  isRealRun(run) && run.spec.mode !== 'Delete' && !isCatchUp(run.status);

const listFailbacks = (graph: Graph, { metadata, spec }: DRPlan): CachedExecution[] =>
  (spec.reversedBy ?? [])
    .filter((name) => name !== metadata.name)
    .flatMap((name) => graph.unrevertedOfPlan(metadata.namespace, name))
    .filter(canReverse)
    .sort(byNewestStart);

export function findNewestFailback(graph: Graph, plan: DRPlan): Failback | undefined {
  const run = listFailbacks(graph, plan).find(({ status }) => status?.phase === 'Succeeded');
  if (run === undefined) return undefined;
  const { startTime, completionTime } = run.status ?? {};
  return { name: run.metadata.name, uid: run.metadata.uid ?? '', startTime, completionTime };
}

/** A run that began or ended after the failback may have had the last word, so it stays in effect. */
const isBefore = (run: Period | undefined, failback: Period): boolean =>
  (['startTime', 'completionTime'] as const).every(
    (field) => Date.parse(run?.[field] ?? '') < Date.parse(failback[field] ?? ''),
  );

/** Nested runs and earlier parts come first, so that work that a crash has interrupted is found again. */
export function listRunsToReverse(graph: Graph, { metadata }: DRPlan, failback: Failback): CachedExecution[] {
  const isDue = (run: CachedExecution): boolean =>
    isRealRun(run) && !isOpenRun(run) && !isRevertedOrReversed(run);
  return graph
    .unrevertedOfPlan(metadata.namespace, metadata.name)
    .filter((run) => isDue(run) && run.status?.continuedBy === undefined && isBefore(run.status, failback))
    .filter(({ status, stub }) => status?.phase === 'Succeeded' || stub?.hasEffects === true)
    .flatMap((last) => [
      ...listFamily(graph, metadata.namespace, listPartLinks(last), 'chain').filter(
        (run) => run !== last && isDue(run),
      ),
      last,
    ]);
}

/** The run that made the plan Executed. Its history has the times of one that has been deleted. */
function findRunInEffect(graph: Graph, { metadata, status }: DRPlan): (Period & { by?: string }) | undefined {
  const link = findExecutionInEffect(status);
  if (link === undefined) return undefined;
  const first = graph.find(metadata.namespace, link);
  const run = first && followChain(graph, first).last.status;
  if (run !== undefined) return { ...run, by: run.reversedBy?.name };
  const end = status?.lastExecutionTime;
  return (
    status?.executionHistory?.find(({ uid }) => uid === link.uid) ?? { startTime: end, completionTime: end }
  );
}

/** Makes a plan Ready whose run has been reversed, and otherwise notes a failback that may have had an effect. */
export function projectReversal(
  graph: Graph,
  plan: DRPlan,
  { failback, now }: { failback: Failback | undefined; now: string },
): DRPlanStatus {
  const { reversalBegunBy: _, ...status } = plan.status ?? {};
  const run = findRunInEffect(graph, plan);
  if (run === undefined) return status;
  const by = run.by ?? (failback !== undefined && isBefore(run, failback) ? failback.name : undefined);
  if (by !== undefined) return endExecuted(status, by, now);
  const begun = listFailbacks(graph, plan).find(
    (one) =>
      startedAt(one) > Date.parse(run.startTime ?? '') &&
      (isOpenRun(one) ? hasStarted(one) : one.stub?.hasEffects === true),
  );
  return begun === undefined ? status : { ...status, reversalBegunBy: begun.metadata.name };
}

const endExecuted = ({ executedBy: _, ...status }: DRPlanStatus, by: string, now: string): DRPlanStatus => ({
  ...status,
  phase: status.phase === 'Invalid' ? 'Invalid' : 'Ready',
  conditions: setCondition(
    status.conditions,
    {
      type: EXECUTED_CONDITION,
      status: 'False',
      reason: 'Reversed',
      message: `reversed by DRPlanExecution "${by}"`,
    },
    now,
  ),
});
