/** Decides whether earlier actions keep an action from starting (S4.10). */
import { isTerminalItem } from '../../../api/core/phase.js';
import type { ActionDependencies } from '../../../api/plan/order/hooks.js';
import type { ActionStatus } from '../../../api/plan/types.js';
import { checkDependencies } from '../action/outcome.js';

type Block = ReturnType<typeof checkDependencies>;

/**
 * Creates the check for one pass of the scheduler, in linear time. An action can have ended before its dependencies: it
 * was skipped in advance, or a retry has reopened them. Its dependents then inherit what would block it.
 *
 * @param order the actions in topological order
 * @param inherits called only if inheritance changes a decision, so that other runs record no patch
 */
export function createDependencyCheck(
  statuses: readonly ActionStatus[],
  { graph, needs, required }: ActionDependencies,
  order: readonly number[],
  inherits: () => boolean,
): (index: number) => Block {
  if (required !== undefined) {
    const findUnmet = createDependencyCheck(statuses, { graph, needs: required }, order, inherits);
    const findUnfinished = createDependencyCheck(statuses, { graph: false, needs }, order, inherits);
    return (index) => findUnmet(index) ?? findUnfinished(index);
  }
  const options = { graph, what: 'action' };
  const passedOn = new Map<number, Block>();
  const findDirect = (index: number): Block => checkDependencies(needs[index] ?? [], statuses, options);
  const findInherited = (index: number): Block => {
    const blocked = needs[index]?.find((need) => passedOn.has(need));
    return blocked === undefined ? undefined : passedOn.get(blocked);
  };
  for (const index of order) {
    if (!isTerminalItem(statuses[index]?.phase ?? '')) continue;
    const block = findDirect(index) ?? findInherited(index);
    if (block !== undefined) passedOn.set(index, block);
  }
  return (index) => {
    const direct = findDirect(index);
    if (direct !== undefined) return direct;
    const inherited = findInherited(index);
    return inherited !== undefined && inherits() ? inherited : undefined;
  };
}
