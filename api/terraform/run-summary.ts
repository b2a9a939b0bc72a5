/** Describes the parts of a run that every user interface shows (T30.4, T30.5). All text is untrusted. */
import { formatPlanCounts } from './plans/facts.js';
import type { TerraformRun, TerraformRunStatus } from './schema/run.js';

export type RunTaskResult = NonNullable<TerraformRunStatus['taskResults']>[number];

/** The number of digest digits to show, which is the minimum that an approval requires. */
export const SHORT_DIGEST_LENGTH = 12;

export const hasTaskFailed = ({ status }: Pick<RunTaskResult, 'status'>): boolean =>
  ['failed', 'error', 'timeout', 'unreachable'].includes(status);

/** For example `2 to create, 1 to change, 0 to destroy`. Undefined until there is a plan. */
export function formatChangeCounts(status: TerraformRunStatus = {}): string | undefined {
  const { changesAdd, changesChange, changesDestroy } = status;
  return (changesAdd ?? changesChange ?? changesDestroy) === undefined ? undefined : formatPlanCounts(status);
}

/** For example `plan_and_apply` or `plan_and_apply (destroy)`. */
export function formatTfRunType({ spec }: Pick<TerraformRun, 'spec'>): string {
  const { type = 'plan_and_apply', isDestroy, reconcile, refreshOnly } = spec;
  return [
    type === 'plan' ? 'plan_only' : type,
    ...(isDestroy === true ? ['(destroy)'] : []),
    ...(reconcile === true ? ['(reconcile)'] : []),
    ...(refreshOnly === true ? ['(refresh only)'] : []),
  ].join(' ');
}

/** The commit that the run fetched, or else the one that it was started for. */
export function formatRunCommit({ spec, status }: TerraformRun): string | undefined {
  const vcs = status?.vcs ?? spec.vcs;
  if (vcs === undefined) return undefined;
  const { commit, branch, pullRequest } = vcs;
  const message = status?.vcs?.message;
  return [
    commit,
    branch === undefined ? '' : ` on ${branch}`,
    pullRequest === undefined ? '' : `, pull request #${pullRequest.number}`,
    message === undefined ? '' : `: ${message}`,
  ].join('');
}

export interface ChangeRow {
  action: string;
  address: string;
  /** Absent for a change to the state alone. */
  applyStatus?: string;
  resourceId?: string | undefined;
}

/** The least reversible changes come first. */
const ACTION_ORDER = ['delete', 'replace', 'forget', 'import', 'move', 'update', 'create'];

/** Lists the changes in a run's status, and counts those that it has no room for. */
export function listChangeRows({ status }: TerraformRun): { rows: ChangeRow[]; leftOut: number } {
  const { resources = [], resourcesLeftOut = 0, stateChanges = [] } = status ?? {};
  const { changesImport = 0, changesMove = 0, changesForget = 0 } = status ?? {};
  const rows: ChangeRow[] = [
    ...resources.map(({ resourceAddress, ...row }) => ({ ...row, address: resourceAddress })),
    ...stateChanges.map(({ action, address, from }) => ({
      action,
      address: from === undefined ? address : `${from} -> ${address}`,
    })),
  ];
  return {
    rows: rows.sort((a, b) => ACTION_ORDER.indexOf(a.action) - ACTION_ORDER.indexOf(b.action)),
    leftOut: resourcesLeftOut + changesImport + changesMove + changesForget - stateChanges.length,
  };
}
