import { API_VERSION } from '../../../api/core/group.js';
import { FAILURE_EVENT } from '../../../api/core/warning.js';
import { runWorkflowId } from '../../../api/plan/naming.js';
import type { DRPlanExecution, DRPlanExecutionStatus } from '../../../api/plan/types.js';
import type { MirrorPace } from '../../../workflows/core/contract.js';
import { rollbackWorkflowId, stageWorkflowId } from '../../../workflows/plan/contract.js';
import type { RunIdentity } from '../../../workflows/plan/contract.js';
import type { FinishUpdate, MirrorUpdate, RunEnd } from '../../../workflows/plan/contract/updates.js';
import { createWriteBatcher } from '../../core/status/batches.js';
import { finishRun } from './finish-run.js';
import type { MirrorDeps } from './mirror-deps.js';
import { projectRun } from './project-run.js';
import { applyMirror } from './projection.js';
import type { FinishReader } from '../read-back/at-finish.js';

/** Mirrors the progress of plan runs into the status of their executions. */
export interface PlanMirror {
  /** @returns how often the run may send updates from now on */
  mirror(update: MirrorUpdate): Promise<MirrorPace>;
  /** @returns the end that was recorded, if it is not the reported one */
  finish(update: FinishUpdate): Promise<RunEnd | undefined>;
}

/**
 * Creates the mirror that writes run updates to status. Both methods are idempotent and never fail a run: an execution
 * that is deleted, has another UID or has ended counts as success, and Temporal retries all other errors.
 */
export function createPlanMirror(deps: MirrorDeps, readBack?: FinishReader): PlanMirror {
  const { mutex } = deps;
  const batch = createWriteBatcher<MirrorUpdate>({ mutex, write: (updates) => writeUpdates(deps, updates) });
  return {
    async mirror(update) {
      await batch(executionMutexKey(update.run), await addInterruptedActions(deps, update));
      return deps.pace();
    },
    async finish(update) {
      const known = await addInterruptedActions(deps, update);
      return mutex.run(executionMutexKey(update.run), () => finishRun(deps, known, readBack));
    },
  };
}

async function writeUpdates(deps: MirrorDeps, updates: readonly MirrorUpdate[]): Promise<void> {
  const [first] = updates;
  if (first === undefined) return;
  const { run } = first;
  await projectRun(deps, run, (status) => {
    let next: DRPlanExecutionStatus | undefined;
    for (const update of updates) {
      next = applyMirror(next ?? status, update, new Date().toISOString()) ?? next;
    }
    return next;
  });
  for (const { paused } of updates) {
    if (paused === undefined) continue;
    deps.events.record(objectOf(run), {
      type: FAILURE_EVENT,
      reason: 'ExecutionPaused',
      action: 'Pause',
      message: `stage "${paused.stage}" is waiting for a decision (retry, skip or abort): ${paused.message}`,
      key: `${paused.stage}/${paused.reminder}`,
    });
  }
}

/**
 * An externally ended stage cannot report which actions it started and how they ended, so this reads them from its
 * history.
 */
async function addInterruptedActions<T extends MirrorUpdate | FinishUpdate>(
  { runs }: Pick<MirrorDeps, 'runs'>,
  update: T,
): Promise<T> {
  if (update.stages.every(({ interrupted }) => interrupted !== true)) return update;
  const { run } = update;
  const runId = runWorkflowId(run);
  const readStageHistory = async (id: string): Promise<object> => {
    const child = await runs.describeChild({ workflowId: runId }, id);
    return child === undefined ? {} : runs.readStageActions(child);
  };
  const idOf = run.operation === 'Revert' ? rollbackWorkflowId : stageWorkflowId;
  const stages = await Promise.all(
    update.stages.map(async (stage) =>
      stage.interrupted === true
        ? { ...stage, ...(await readStageHistory(idOf(runId, stage.index))) }
        : stage,
    ),
  );
  return { ...update, stages };
}

/** Returns the key of an execution in the mutex and the queue. */
export const executionMutexKey = (run: { namespace: string; name: string }): string =>
  `DRPlanExecution ${run.namespace}/${run.name}`;

const objectOf = (run: RunIdentity): Pick<DRPlanExecution, 'apiVersion' | 'kind' | 'metadata'> => ({
  apiVersion: API_VERSION,
  kind: 'DRPlanExecution',
  metadata: { name: run.name, namespace: run.namespace, uid: run.uid },
});
