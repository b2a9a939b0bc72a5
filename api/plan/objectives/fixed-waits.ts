/** Computes a lower bound of a plan's recovery time from its Wait actions (O6.5). */
import { parseDuration } from '../../core/duration.js';
import { computeGraphLayers, isGraph, resolveDependencies } from '../../core/graph.js';
import type { GraphNode } from '../../core/graph.js';
import { resolveListOrder, toOrderedNodes } from '../order/list-order.js';
import type { Action, DRPlanSpec, Stage } from '../types.js';

/**
 * Returns the milliseconds of fixed waits that every run spends in sequence before it has recovered. Whatever depends
 * on a condition, a mode or a parameter counts as zero.
 *
 * @param uses the actions of each workflow of each stage
 */
export function sumFixedWaits(
  { stages, objectives, maxConcurrentStages = 1 }: DRPlanSpec,
  uses: readonly (readonly Action[][])[],
): number {
  const lengths = stages.map((stage, index) => stageWaitMs(stage, uses[index] ?? []));
  const ends = listEarliestEnds(stages, lengths);
  const last = stages.findIndex(({ name }) => name === objectives?.recoveredAfter);
  return ends[last] ?? Math.max(...ends, sum(lengths) / maxConcurrentStages);
}

function stageWaitMs({ when, parallel, maxConcurrency }: Stage, workflows: readonly Action[][]): number {
  if (when !== undefined) return 0;
  const lengths = workflows.map((actions) => {
    const waits = actions.map(actionWaitMs);
    if (sum(waits) === 0) return 0;
    return Math.max(...listEarliestEnds(toOrderedNodes(actions, resolveListOrder(actions)), waits));
  });
  const lanes = parallel === true ? (maxConcurrency ?? Infinity) : 1;
  return Math.max(...lengths, sum(lengths) / lanes);
}

const actionWaitMs = ({ type, wait, when, hookType }: Action): number =>
  type === 'Wait' && when === undefined && hookType === undefined
    ? (parseDuration(wait?.duration ?? '') ?? 0)
    : 0;

/** When each node ends at the earliest, if it starts as soon as its predecessors have ended. */
function listEarliestEnds(nodes: readonly GraphNode[], lengths: readonly number[]): number[] {
  const before = isGraph(nodes) ? resolveDependencies(nodes) : nodes.map((_, index) => [index - 1]);
  const ends = nodes.map(() => 0);
  for (const index of computeGraphLayers(nodes).flat()) {
    const start = Math.max(0, ...(before[index] ?? []).map((other) => ends[other] ?? 0));
    ends[index] = start + (lengths[index] ?? 0);
  }
  return ends;
}

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);
