/** Which steps of a run come after which. Pure. */
import { isGraph, resolveDependencies } from '../../../api/core/graph.js';
import { hookRankOf, resolveActionDependencies } from '../../../api/plan/order/hooks.js';
import type { ActionAddress, StageInput, WorkflowInput } from '../../../api/plan/snapshot/run.js';
import { positionOf } from '../../../api/plan/undo/undo.js';

/** Everything that the given items depend on, directly or not. */
export function findAncestors(needs: readonly (readonly number[])[], items: readonly number[]): Set<number> {
  const found = new Set(items.flatMap((item) => needs[item] ?? []));
  // A Set's iterator also visits the entries that are added meanwhile.
  for (const item of found) for (const need of needs[item] ?? []) found.add(need);
  return found;
}

const listStageNeeds = (stages: readonly StageInput[]): number[][] =>
  isGraph(stages) ? resolveDependencies(stages) : stages.map((_, index) => (index === 0 ? [] : [index - 1]));

/** The positions of the actions that must end before one of the given actions can start. */
export function findPositionsBefore(
  stages: readonly StageInput[],
  later: readonly ActionAddress[],
): Set<string> {
  const earlierStages = findAncestors(
    listStageNeeds(stages),
    later.map(({ stage }) => stage),
  );
  const positions = stages.flatMap(({ parallel, workflows }, stage) => {
    const inStage = later.filter((at) => at.stage === stage);
    return workflows.flatMap((input, workflow) => {
      const isEarlier =
        earlierStages.has(stage) || (!parallel && inStage.some((at) => at.workflow > workflow));
      const own = inStage.flatMap((at) => (at.workflow === workflow ? at.action : []));
      const actions = isEarlier ? [...input.actions.keys()] : listActionsBefore(input, own);
      return actions.map((action) => positionOf({ stage, workflow, action }));
    });
  });
  return new Set(positions);
}

function listActionsBefore({ actions }: WorkflowInput, later: readonly number[]): number[] {
  const ancestors = findAncestors(resolveActionDependencies(actions).needs, later);
  const lastRank = Math.max(...later.map((index) => hookRankOf(actions[index] ?? {})));
  return actions.flatMap((action, index) =>
    ancestors.has(index) || hookRankOf(action) < lastRank ? index : [],
  );
}
