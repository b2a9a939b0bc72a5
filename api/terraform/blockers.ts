/** What keeps a run from getting its turn in a workspace, and the command that removes it (T14.7). Pure. */
import type { TerraformRun } from './schema/run.js';
import type { Workspace } from './schema/workspace.js';

/** @param current the workspace's current run, if it was read */
export function describeWorkspaceBlocker(
  { metadata: { name, namespace = 'default' }, spec, status = {} }: Workspace,
  { applies, current }: { applies: boolean; current?: TerraformRun | undefined },
): string | undefined {
  const command = (words: string): string => `drover tf ${words} -n ${namespace}`;
  if (spec.locked === true) return `until it is unlocked: ${command(`unlock ${name}`)}`;
  if (!applies) return undefined;
  const { currentRun: run, state, lock } = status;
  if (state === 'needs_reconcile' || lock?.kind === 'recovery')
    return `until an earlier apply is reconciled: ${command(`describe workspace/${name}`)}`;
  if (lock?.kind === 'user')
    return `until a user's engine releases the state; if it has stopped: ${command(`state unlock ${name}`)}`;
  if (run === undefined) return undefined;
  if (current?.spec.reconcile === true)
    return `because a reconcile run must finish first: ${command(`explain ${run}`)}`;
  // The state is that of the newest run, which may be a plan beside the current one.
  const awaitsApproval = current
    ? current.status?.phase === 'apply_pending'
    : state === 'waiting_apply' || state === 'plan_done';
  if (awaitsApproval)
    return `behind run "${run}", which awaits approval; to remove it: ${command(`cancel ${run}`)}`;
  if (current === undefined) return undefined;
  return current.status?.stage === 'applying'
    ? `behind run "${run}", which is applying; to interrupt it: ${command(`cancel ${run} --interrupt`)}`
    : `behind run "${run}" (${current.status?.stage ?? 'pending'}); to remove it: ${command(`cancel ${run}`)}`;
}
