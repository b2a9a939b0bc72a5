/**
 * Derives the Delete mode behavior of a workflow that does not define its own deletion (S1.20). This happens when the
 * snapshot is taken, so that status, retries and a revert all follow what actually ran.
 */
import { blockOf, operationOf, resolvePerClusterOptions } from './action-defaults.js';
import { findDescriptor } from './table.js';
import { hookOf, topologicalOrder } from '../order/hooks.js';
import { resolveListOrder, toOrderedNodes } from '../order/list-order.js';
import { findPlaceholders } from '../template/placeholders.js';
import type { Action, DRWorkflowSpec } from '../types.js';
import { readsMode } from '../when/when.js';

/** A workflow as it runs in Delete mode. */
export interface DeletingWorkflow {
  spec: DRWorkflowSpec;
  /** Names of the actions in `spec` that are skipped because no deletion can be derived for them. */
  skipped: string[];
}

/**
 * Whether a workflow defines its own deletion: an action of a type with derived deletion has, or may render to,
 * operation Delete.
 */
export const definesDelete = (spec: Pick<DRWorkflowSpec, 'actions'>): boolean =>
  spec.actions.some((action) => findDerivableBlock(action) !== undefined && mayDelete(action));

/**
 * Derives the deletion for a workflow that does not define one. The order is: approvals, pre-delete hooks, the
 * deletions in reverse order, post-delete hooks. For types with derived deletion (the Clusternet types), an action
 * `delete-<name>` deletes the object that the action creates or applies. Mode-specific actions and existing deletions
 * are unchanged. All others (HTTP, Job, a patch, …) are listed in `skipped`, because running them would recreate what
 * is being deleted.
 *
 * @returns undefined if the workflow defines its own deletion and therefore runs unchanged
 */
export function deriveDeletion(spec: DRWorkflowSpec): DeletingWorkflow | undefined {
  if (definesDelete(spec)) return undefined;
  const { actions } = spec;
  const ordered = topologicalOrder(toOrderedNodes(actions, resolveListOrder(actions)))
    .map((index) => actions[index])
    .filter((action) => action !== undefined);
  const names = new Set(actions.map((action) => action.name));
  const skipped: string[] = [];
  const first: Action[] = [];
  const hooks: Action[] = [];
  const deletions: Action[] = [];
  for (const action of ordered) {
    const hook = hookOf(action);
    if (hook?.mode === 'Delete' || hook?.mode === 'Rollback') {
      hooks.push(withoutDependencies(action));
    } else if (findDescriptor(action.type)?.deletion === 'first') {
      first.push(withoutDependencies({ ...action, hookType: undefined }));
    } else {
      const deletion = buildDeleteAction(action, names);
      if (deletion === undefined && !runsUnchanged(action)) skipped.push(action.name);
      deletions.unshift(deletion ?? withoutDependencies(action));
    }
  }
  // A hook's type determines when it runs, regardless of its position in the list.
  return { spec: { ...spec, actions: [...first, ...deletions, ...hooks] }, skipped };
}

/** Drops `dependsOn`, because derived actions run in list order. */
function withoutDependencies({ dependsOn: _, ...action }: Action): Action {
  return action;
}

const runsUnchanged = (action: Action): boolean =>
  findDescriptor(action.type)?.deletion === 'kept' ||
  operationOf(action) === 'Delete' ||
  (action.when !== undefined && readsMode(action.when));

function buildDeleteAction(action: Action, names: Set<string>): Action | undefined {
  const found = findDerivableBlock(action);
  if (found === undefined || found.block.operation === 'Patch') return undefined;
  const { field, block } = found;
  const { type, timeout, totalTimeout, retryPolicy, interruptible, target, site, waitReady } = action;
  const { clusterExecutionMode, maxConcurrentClusters } = action;
  const name = uniqueName(`delete-${action.name}`, names);
  names.add(name);
  const deletion = {
    operation: 'Delete',
    name: block.name,
    ...(block.namespace !== undefined && { namespace: block.namespace }),
  };
  return {
    name,
    type,
    [field]: deletion,
    ...(timeout !== undefined && { timeout }),
    ...(totalTimeout !== undefined && { totalTimeout }),
    ...(retryPolicy !== undefined && { retryPolicy }),
    ...(interruptible !== undefined && { interruptible }),
    ...(target !== undefined && { target }),
    ...(site !== undefined && { site }),
    // Objects that were written per cluster are also found and deleted per cluster.
    ...(resolvePerClusterOptions(action) !== undefined && {
      waitReady,
      clusterExecutionMode,
      maxConcurrentClusters,
    }),
  };
}

function uniqueName(wanted: string, names: ReadonlySet<string>): string {
  let name = wanted;
  for (let count = 2; names.has(name); count += 1) name = `${wanted}-${count}`;
  return name;
}

interface Block {
  operation?: string;
  name?: unknown;
  namespace?: unknown;
}

/** Returns the action's block and its field name if a deletion can be derived from the action. */
function findDerivableBlock(action: Action): { field: string; block: Block } | undefined {
  const descriptor = findDescriptor(action.type);
  const block = blockOf(action) as Block | undefined;
  if (descriptor?.deletion !== 'derived' || block === undefined) return undefined;
  return { field: descriptor.field, block };
}

/** A templated operation may render to Delete, so the author is assumed to have handled deletion. */
function mayDelete(action: Action): boolean {
  const operation = findDerivableBlock(action)?.block.operation ?? '';
  return operation === 'Delete' || findPlaceholders(operation).placeholders.length > 0;
}
