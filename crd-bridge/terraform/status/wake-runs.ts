/** Wakes the runs whose wait has lost its cause. Each then asks the bridge, as it also does on a timer. */
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import { TF_SIGNALS } from '../../../workflows/terraform/contract.js';
import { findCondition } from '../../core/status/conditions.js';
import { enqueueOn, getCachedObject, type Controller } from '../../core/controller.js';
import { keyOf } from '../../core/object-ref.js';
import { listUnfinishedRuns } from '../kinds/workspace-sync.js';
import { tfRunWorkflowId } from '../start/workflow-id.js';
import type { CachedRun, IacDeps } from '../types.js';
import { checkStillWanted, isFromVcs } from '../vcs/obsolete-runs.js';
import { isWaitingForTurn } from './run-properties.js';

const holdsPlanForLock = ({ status }: CachedRun): boolean =>
  status?.planDigest !== undefined && findCondition(status.conditions, 'Progressing')?.reason === 'Locked';

const mayNeedWaking = (run: CachedRun): boolean =>
  isWaitingForTurn(run.status) ? isFromVcs(run) : holdsPlanForLock(run);

export function createWakeController(deps: IacDeps): Controller {
  const { workspaces, runs } = deps.caches;
  /** Each signal adds to a history, so a version of a run gets one for each generation of its workspace. */
  const woken = new WeakMap<CachedRun, number | undefined>();
  const listWaiting = (workspace: Workspace): CachedRun[] =>
    listUnfinishedRuns(deps.runIndex, workspace).filter(mayNeedWaking);
  const keysOf = (workspace: Workspace | undefined): string[] =>
    workspace !== undefined && listWaiting(workspace).length > 0 ? [keyOf(workspace)] : [];

  async function wake(run: CachedRun, workspace: Workspace): Promise<void> {
    const isDue = holdsPlanForLock(run)
      ? workspace.spec.locked !== true
      : checkStillWanted(deps, run, workspace) !== undefined;
    if (!isDue || run.status?.temporal === undefined || woken.get(run) === workspace.metadata.generation)
      return;
    await deps.workflows.signal(tfRunWorkflowId(deps.cluster, run), TF_SIGNALS.recheck, undefined);
    woken.set(run, workspace.metadata.generation);
  }

  return {
    name: 'WaitingRuns',
    cache: workspaces,
    reconciler: {
      async reconcile(key) {
        const workspace = getCachedObject(workspaces, key);
        if (workspace !== undefined) for (const run of listWaiting(workspace)) await wake(run, workspace);
        return undefined;
      },
      watches: [
        enqueueOn(workspaces, ({ object }) => keysOf(object)),
        enqueueOn(runs, ({ object: run }) =>
          mayNeedWaking(run)
            ? [keyOf({ metadata: { ...run.metadata, name: run.spec.workspaceRef.name } })]
            : [],
        ),
      ],
      resyncKeys: () => workspaces.list().flatMap(keysOf),
    },
  };
}
