/**
 * Modes and hooks (from later releases of bcs-drplan-controller): which actions run in each mode, and in what order.
 * Workflow code imports this module, so it must not load the schemas.
 */
import { resolveDependencies, isGraph } from '../../core/graph.js';
import type { GraphNode } from '../../core/graph.js';

/** Modes of an execution; a Revert has the mode Rollback. */
export const MODES = ['Install', 'Upgrade', 'Delete', 'Rollback'] as const;
export type Mode = (typeof MODES)[number];

/** Values of `hookType`, named as in Helm. */
export const HOOK_TYPES = [
  'pre-install',
  'post-install',
  'pre-upgrade',
  'post-upgrade',
  'pre-delete',
  'post-delete',
  'pre-rollback',
  'post-rollback',
] as const;

/** Whether a hook runs before or after the regular actions. */
export type HookPosition = 'pre' | 'post';

/** A parsed hook type. */
export interface Hook {
  position: HookPosition;
  mode: Mode;
}

/** Parses an action's `hookType`. Returns undefined if the action is not a hook. */
export function hookOf({ hookType }: { hookType?: string | undefined }): Hook | undefined {
  if (!(HOOK_TYPES as readonly (string | undefined)[]).includes(hookType)) return undefined;
  const [position, name] = (hookType ?? '').split('-');
  const mode = MODES.find((candidate) => candidate.toLowerCase() === name);
  return mode === undefined ? undefined : { position: position as HookPosition, mode };
}

/** Whether a hook belongs to a Revert, where it runs before or after the undo. */
export const isRollbackHook = (item: { hookType?: string | undefined }): boolean =>
  hookOf(item)?.mode === 'Rollback';

/**
 * Whether a hook runs in a mode. If the execution sets no mode, Install and Upgrade hooks run, just as conditions on
 * `mode` are then true. Delete and Rollback hooks run only if their mode is set.
 */
export function hookRunsInMode(hook: Hook, mode: string | undefined): boolean {
  if (mode === undefined || mode === '') return hook.mode === 'Install' || hook.mode === 'Upgrade';
  return hook.mode === mode;
}

/** A graph node that may be a hook. */
export interface HookOrderedNode extends GraphNode {
  hook?: HookPosition | undefined;
}

/** 0 for pre hooks, 1 for regular actions, 2 for post hooks. */
export function hookRankOf({ hook }: Pick<HookOrderedNode, 'hook'>): 0 | 1 | 2 {
  if (hook === 'pre') return 0;
  return hook === 'post' ? 2 : 1;
}

/** Indexes in the order in which a list without dependencies runs: pre hooks, regular actions, post hooks. */
export function sequentialOrder(items: readonly Pick<HookOrderedNode, 'hook'>[]): number[] {
  return items
    .map((item, index) => ({ index, rank: hookRankOf(item) }))
    .sort((a, b) => a.rank - b.rank || a.index - b.index)
    .map(({ index }) => index);
}

export interface ActionDependencies {
  /** True if dependencies must succeed. In list order they only have to finish. */
  graph: boolean;
  /** For each action, the indexes of the actions that it waits for. */
  needs: number[][];
  /** The part of `needs` that must succeed. Absent unless an action follows another only because of its place. */
  required?: number[][];
}

/**
 * Computes what each action of a workflow waits for: its dependencies in a graph, otherwise the preceding action. Hooks
 * also run first and last in a graph, but the caller must enforce that: an action may start only when all actions with
 * a lower {@link hookRankOf} have finished.
 */
export function resolveActionDependencies(items: readonly HookOrderedNode[]): ActionDependencies {
  if (items.some(({ follows = [] }) => follows.length > 0)) {
    const required = resolveDependencies(items.map(({ name, dependsOn }) => ({ name, dependsOn })));
    return { graph: true, needs: resolveDependencies(items), required };
  }
  if (isGraph(items)) return { graph: true, needs: resolveDependencies(items) };
  const needs = items.map((): number[] => []);
  let before: number | undefined;
  for (const index of sequentialOrder(items)) {
    if (before !== undefined) needs[index] = [before];
    before = index;
  }
  return { graph: false, needs };
}

/** Indexes sorted so that each action follows its dependencies. Unconstrained actions keep their list order. */
export function topologicalOrder(items: readonly HookOrderedNode[]): number[] {
  const sequence = sequentialOrder(items);
  if (!isGraph(items)) return sequence;
  const needs = resolveDependencies(items);
  const done = new Set<number>();
  const order: number[] = [];
  for (let progress = true; progress;) {
    progress = false;
    for (const index of sequence) {
      if (done.has(index) || (needs[index] ?? []).some((need) => need !== index && !done.has(need))) continue;
      done.add(index);
      order.push(index);
      progress = true;
    }
  }
  // Any remaining actions are blocked by a cycle, which workflow validation reports.
  return [...order, ...sequence.filter((index) => !done.has(index))];
}

/** A mode as it appears in conditions, placeholders and parameters: in lowercase. */
export const modeText = (mode: string): string => mode.toLowerCase();
