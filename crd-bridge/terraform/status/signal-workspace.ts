import { TF_SIGNALS } from '../../../workflows/terraform/contract.js';
import { getLiveWorkspace } from '../start/find-workspace.js';
import type { CachedRun, IacDeps } from '../types.js';

/**
 * `told`: the signal was delivered. `away`: the workspace has no running workflow yet. `gone`: the workspace was
 * deleted.
 */
export type WorkspaceSignalOutcome = 'told' | 'away' | 'gone';

/** Signals the current workflow of a run's workspace. */
export async function signalWorkspace(
  deps: Pick<IacDeps, 'caches' | 'kube' | 'workflows'>,
  run: Pick<CachedRun, 'metadata' | 'spec'>,
  signal: 'enqueue' | 'leave' | 'released' | 'runClosed',
  argument: unknown,
): Promise<WorkspaceSignalOutcome> {
  const { namespace = '' } = run.metadata;
  const { name } = run.spec.workspaceRef;
  const send = async (workflowId: string): Promise<boolean> =>
    (await deps.workflows.signal(workflowId, TF_SIGNALS[signal], argument)) === 'accepted';
  const cached = deps.caches.workspaces.get(namespace, name)?.status?.temporal;
  if (cached !== undefined && (await send(cached.workflowId))) return 'told';
  const live = await getLiveWorkspace(deps, namespace, name);
  if (live === undefined) return 'gone';
  const recorded = live.status?.temporal;
  if (recorded === undefined || recorded.workflowId === cached?.workflowId) return 'away';
  return (await send(recorded.workflowId)) ? 'told' : 'away';
}
