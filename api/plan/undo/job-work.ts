/**
 * The automatic undo of a Job, or of another object that requests work once, deletes it. That does not reverse what it
 * did. Workflow code imports this file.
 */
import { hookOf } from '../order/hooks.js';
import type { Action } from '../types.js';

/** The reason of such an undo step. Also that of `FullyReverted` and `RolledBack`, if nothing else remains. */
export const WORK_NOT_UNDONE = 'WorkNotUndone' as const;

export const ROLLBACK_ADVICE = 'add a rollback to the action, or accept: [NoRollback] if it needs no undo';

/** The API group of each kind whose objects are such requests. */
const REQUEST_KINDS = new Map([
  ['Job', 'batch'],
  ['Restore', 'velero.io'],
  ['OBTenantOperation', 'oceanbase.oceanbase.com'],
  ['ManagedClusterMigration', 'global-hub.open-cluster-management.io'],
]);

export const isRequestKind = ({ apiVersion, kind }: { apiVersion?: string; kind?: string }): boolean =>
  REQUEST_KINDS.has(kind ?? '') && REQUEST_KINDS.get(kind ?? '') === apiVersion?.split('/')[0];

export const lacksRollback = ({ rollback }: Action): boolean => (rollback ?? undefined) === undefined;

/** Whether the plan states that an action needs no undo. Like Helm, Drover does not undo the work of a hook's Job. */
export const isMarkedWithoutUndo = ({ accept, terraform, hookType, type }: Action): boolean =>
  accept?.includes('NoRollback') === true ||
  terraform?.undo === 'None' ||
  (hookOf({ hookType }) !== undefined && (type === 'Job' || type === 'KubernetesResource'));

const leavesWork = (action: Action): boolean => lacksRollback(action) && !isMarkedWithoutUndo(action);

export const leavesJobWork = (action: Action): boolean =>
  action.type === 'Job' && action.job !== undefined && action.job.readOnly !== true && leavesWork(action);

/** The kind of the request that an action creates without a rollback, as far as the text of its manifest shows it. */
export const findRequestWithoutRollback = (action: Action): string | undefined =>
  leavesWork(action) ? findRequestKind(action) : undefined;

export function findRequestKind({ resource }: Action): string | undefined {
  const { operation = 'Create', manifest = '' } = resource ?? {};
  if (operation !== 'Create' && operation !== 'Apply') return undefined;
  const isNamed = ([kind, group]: [string, string]): boolean =>
    manifest.includes(`${group}/`) && new RegExp(`\\bkind["']?:\\s*["']?${kind}\\b`).test(manifest);
  return [...REQUEST_KINDS].find(isNamed)?.[0];
}
