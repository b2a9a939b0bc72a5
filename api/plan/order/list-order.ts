/** Keeps the place of an action that the dependency graph of its workflow does not mention (S4.6). */
import { isGraph, resolveDependencies } from '../../core/graph.js';
import type { Action } from '../types.js';
import { hookOf, hookRankOf, topologicalOrder } from './hooks.js';
import type { HookOrderedNode } from './hooks.js';

type ListedAction = Pick<Action, 'name' | 'dependsOn' | 'hookType'>;

/** For each action, the names of the actions that it follows because of its place in the list. */
export type ListOrder = string[][];

/**
 * An action that has no `dependsOn` and that no other names divides the list: it follows the part before it, and the
 * part after it follows it. An action that depends on a later one moves into that one's part, so no cycle arises.
 *
 * @returns undefined if the list adds nothing to `dependsOn`
 */
export function resolveListOrder(actions: readonly ListedAction[]): ListOrder | undefined {
  if (!isGraph(actions)) return undefined;
  const named = new Set(actions.flatMap(({ dependsOn = [] }) => dependsOn));
  const divides = ({ name, dependsOn }: ListedAction): boolean => dependsOn === undefined && !named.has(name);
  if (!actions.some(divides)) return undefined;
  const nodes = toOrderedNodes(actions, undefined);
  const needs = resolveDependencies(nodes);
  const order = topologicalOrder(nodes);
  const follows: ListOrder = actions.map(() => []);
  // Hooks run first and last anyway, so each group is a list of its own.
  for (const rank of new Set(nodes.map(hookRankOf))) {
    const dividers: number[] = [];
    const parts = new Map<number, number>();
    for (const [index, node] of nodes.entries()) {
      if (hookRankOf(node) !== rank) continue;
      parts.set(index, dividers.length);
      if (divides(actions[index]!)) dividers.push(index);
    }
    for (const index of order.filter((one) => parts.has(one))) {
      const part = Math.max(...[index, ...needs[index]!].map((one) => parts.get(one) ?? 0));
      parts.set(index, part);
      const [before, after] = [dividers[part - 1], dividers[part]];
      const startsAtOnce = actions[index]!.dependsOn?.length === 0;
      if (before !== undefined && !startsAtOnce) follows[index]!.push(actions[before]!.name);
      if (after !== undefined && after !== index) follows[after]!.push(actions[index]!.name);
    }
  }
  return follows.some((names) => names.length > 0) ? follows : undefined;
}

/** @param listOrder that of the snapshot for a run, because a run keeps the order with which it began */
export const toOrderedNodes = (
  actions: readonly ListedAction[],
  listOrder: ListOrder | undefined,
): HookOrderedNode[] =>
  actions.map((action, index) => ({
    name: action.name,
    dependsOn: action.dependsOn,
    follows: listOrder?.[index],
    hook: hookOf(action)?.position,
  }));
