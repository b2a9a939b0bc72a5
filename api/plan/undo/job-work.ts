/**
 * The automatic undo of a Job, or of another object that requests work once, deletes it. That does not reverse what it
 * did. Workflow code imports this file.
 */
import type { Action } from '../types.js';

/** The reason of such an undo step. Also that of `FullyReverted` and `RolledBack`, if nothing else remains. */
export const WORK_NOT_UNDONE = 'WorkNotUndone';

export const JOB_WORK_ADVICE = 'add a rollback to the action, or set job.readOnly if the Job changes nothing';
export const REQUEST_WORK_ADVICE =
  'add a rollback that reverses it or, if it changes nothing, one that deletes it';

/** The API group of each kind whose objects are such requests. */
const REQUEST_KINDS = new Map([
  ['Job', 'batch'],
  ['Restore', 'velero.io'],
  ['OBTenantOperation', 'oceanbase.oceanbase.com'],
  ['ManagedClusterMigration', 'global-hub.open-cluster-management.io'],
]);

export const isRequestKind = ({ apiVersion, kind }: { apiVersion?: string; kind?: string }): boolean =>
  REQUEST_KINDS.has(kind ?? '') && REQUEST_KINDS.get(kind ?? '') === apiVersion?.split('/')[0];

const lacksRollback = ({ rollback }: Action): boolean => (rollback ?? undefined) === undefined;

export const leavesJobWork = (action: Action): boolean =>
  action.type === 'Job' && action.job !== undefined && action.job.readOnly !== true && lacksRollback(action);

/** The kind of the request that an action creates without a rollback, as far as the text of its manifest shows it. */
export function findRequestWithoutRollback(action: Action): string | undefined {
  const { operation = 'Create', manifest = '' } = action.resource ?? {};
  if (!lacksRollback(action) || (operation !== 'Create' && operation !== 'Apply')) return undefined;
  const isNamed = ([kind, group]: [string, string]): boolean =>
    manifest.includes(`${group}/`) && new RegExp(`\\bkind["']?:\\s*["']?${kind}\\b`).test(manifest);
  return [...REQUEST_KINDS].find(isNamed)?.[0];
}
