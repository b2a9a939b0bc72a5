import { CancellationScope } from '@temporalio/workflow';
import type { ActionAddress, ActionInput } from '../../../api/plan/snapshot/run.js';
import type { ActionStatus } from '../../../api/plan/types.js';
import { mayHaveEffect } from '../../../api/plan/undo/action-effect.js';
import { buildClusterUndoRecord } from '../../../api/plan/undo/trace.js';
import { forEachConcurrently } from '../../core/concurrency.js';
import { markSkipped } from '../../core/outcome.js';
import { executeAction } from '../action/action.js';
import { applyInCluster, beginInCluster, concludeClusterUndo } from '../action/cluster-outcome.js';
import { inputInCluster, MAX_CLUSTERS_AT_ONCE, taskInCluster } from '../action/cluster-part.js';
import type { RunBounds } from '../contract.js';
import type { ActionOutcome, ActionTask, TaskSeals } from '../contract/tasks.js';
import type { ActionControls } from '../action/series.js';

/**
 * Undoes an action in each cluster where it ran, with its custom rollback or the automatic inverse. Every cluster is
 * attempted even if one fails, because each is an independent site and a later retry only verifies what is already
 * undone.
 */
export async function undoInClusters(undo: {
  input: ActionInput;
  status: ActionStatus;
  task: ActionTask;
  forward: ActionStatus;
  bounds: RunBounds;
  controls: ActionControls;
  totalMs: number;
  changed: () => void;
  /** Returns the seals for one cluster. */
  sealsOf: (at: ActionAddress) => TaskSeals;
}): Promise<ActionOutcome> {
  const { input, status, task, forward, bounds, totalMs, changed, sealsOf } = undo;
  const scope = CancellationScope.current();
  // Released histories depend on a cluster's reason not counting.
  const records = (forward.clusterStatuses ?? []).filter(({ phase, effect }) =>
    mayHaveEffect({ phase, effect }),
  );
  status.clusterStatuses = records.map(({ cluster, clusterID }) => ({
    cluster,
    clusterID,
    phase: 'Pending',
  }));
  changed();

  const limit = Math.min(MAX_CLUSTERS_AT_ONCE, input.perCluster?.limit ?? MAX_CLUSTERS_AT_ONCE);
  await forEachConcurrently([...records].reverse(), limit, async (record) => {
    const own = status.clusterStatuses?.find((one) => one.cluster === record.cluster);
    if (own === undefined) throw new Error(`no cluster ${record.cluster}`);
    if (scope.consideredCancelled) {
      markSkipped(own, { reason: 'Cancelled', message: 'not undone: the run was cancelled' });
      changed();
      return;
    }
    beginInCluster(own);
    changed();
    const part = taskInCluster(task, record);
    const outcome = await executeAction({
      input: inputInCluster(input, record),
      task: {
        ...part,
        seals: { ...part.seals, ...sealsOf(part.at) },
        forward: buildClusterUndoRecord(forward, record),
        ...(record.priorRef !== undefined && { prior: record.priorRef }),
      },
      bounds,
      controls: undo.controls,
      totalMs,
    });

    applyInCluster(own, outcome);
    changed();
  });
  return concludeClusterUndo(status.clusterStatuses, task.round);
}
