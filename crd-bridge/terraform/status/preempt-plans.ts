/** Discards a plan that awaits approval while an Emergency run with `preempt` waits behind it (T14.7). */
import { enqueueOn, getCachedObject, type Controller } from '../../core/controller.js';
import { keyOf } from '../../core/object-ref.js';
import { readRunOrigin } from '../activities/create-run.js';
import { listUnfinishedRuns } from '../kinds/workspace-sync.js';
import { getLiveTfRun } from '../start/find-workspace.js';
import { tfRunWorkflowId } from '../start/workflow-id.js';
import type { CachedRun, IacDeps } from '../types.js';
import { isEmergencyRun, isWaitingForTurn, normalizeRunType } from './run-properties.js';

/** Returns the name of the execution, if the run preempts and waits for its turn. */
function findPreemptor(run: CachedRun): string | undefined {
  const origin = readRunOrigin(run);
  const waits = isWaitingForTurn(run.status) && normalizeRunType(run.spec) === 'plan_and_apply';
  return waits && origin?.kind === 'action' && origin.urgency === 'preempt' ? origin.execution : undefined;
}

/** The plan of a reconcile run stands for an unknown outcome, which no run may pass. A fetch may hang on a silent host. */
const canBeDiscarded = (run: CachedRun): boolean =>
  (run.status?.phase === 'apply_pending' ||
    (run.status?.stage === 'fetching' &&
      normalizeRunType(run.spec) === 'plan_and_apply' &&
      run.status.phase === 'running')) &&
  run.spec.reconcile !== true &&
  !isEmergencyRun(run);

export function createPreemptionController(deps: IacDeps): Controller {
  const { workspaces, runs } = deps.caches;
  const keysOf = (run: CachedRun): string[] =>
    findPreemptor(run) !== undefined || canBeDiscarded(run)
      ? [keyOf({ metadata: { ...run.metadata, name: run.spec.workspaceRef.name } })]
      : [];

  async function reconcile(key: string): Promise<undefined> {
    const workspace = getCachedObject(workspaces, key);
    // The Emergency run would wait for the lock anyway.
    if (workspace === undefined || workspace.spec.locked === true) return undefined;
    const unfinished = listUnfinishedRuns(deps.runIndex, workspace);
    const execution = unfinished.map(findPreemptor).find((name) => name !== undefined);
    const cached = execution === undefined ? undefined : unfinished.find(canBeDiscarded);
    const pending = cached && (await getLiveTfRun(deps, cached));
    if (pending === undefined || !canBeDiscarded(pending)) return undefined;
    const { name, namespace = '' } = pending.metadata;
    // If an approval wins the race, the run refuses the cancel, as it does during every apply.
    await deps.runs.signalCancel(tfRunWorkflowId(deps.cluster, pending), {
      via: 'Preemption',
      requestedBy: `Emergency execution "${execution}"`,
      reason: `the ${pending.status?.phase === 'apply_pending' ? 'plan awaited approval' : 'run was fetching its files'} and held the workspace; to plan again, run: drover tf rerun ${name} -n ${namespace}`,
    });
    return undefined;
  }

  return {
    name: 'PreemptedPlans',
    cache: workspaces,
    reconciler: {
      reconcile,
      watches: [
        enqueueOn(runs, ({ object }) => keysOf(object)),
        enqueueOn(workspaces, ({ object }) => listUnfinishedRuns(deps.runIndex, object).flatMap(keysOf)),
      ],
      resyncKeys: () => runs.list().flatMap(keysOf),
    },
  };
}
