/** Inspects the stages of an externally ended run. They are child workflows, and end some time after the run. */
import { isTerminalItem } from '../../../api/core/phase.js';
import type { StageStatus } from '../../../api/plan/types.js';
import { listUndonePositions } from '../../../api/plan/undo/report.js';
import { forEachWithLimit } from '../../../runtime/concurrency.js';
import type { RunDescription, Runs } from '../../../temporal/runs.js';
import { rollbackWorkflowId, stageWorkflowId } from '../../../workflows/plan/contract.js';
import type { PlanOperation } from '../../../workflows/plan/contract.js';
import type { StageUpdate } from '../../../workflows/plan/contract/updates.js';

/** The state of the stages of a closed run. */
export interface StageRuns {
  /** The stages that are still running. */
  open: RunDescription[];
  /** The stages that closed without a result and cannot report which actions they started. */
  torn: InterruptedStage[];
  /** Final statuses of stages that have completed but are not yet shown as finished in status. */
  stages: StageUpdate[];
  /** For an Execute, the actions that a rollback within the run has undone. */
  undone: string[];
}

/** A stage workflow or rollback workflow that was ended externally. */
export interface InterruptedStage {
  workflowId: string;
  runId: string;
  index: number;
  /** Whether this workflow is the one that status shows as the stage. False for a rollback within an Execute. */
  isShown: boolean;
}

const CONCURRENCY = 10;

/**
 * Inspects the stages of a run that closed without a final update, ignoring unrelated workflows that use their IDs.
 * When the run closes, its stages are cancelled and settle their interrupted actions, which can take minutes.
 */
export async function inspectStageRuns(
  runs: Pick<Runs, 'describeChild' | 'stageResult'>,
  { workflowId, runId }: { workflowId: string; runId?: string },
  run: { operation: PlanOperation; stages: readonly StageStatus[] },
): Promise<StageRuns> {
  const found: StageRuns = { open: [], torn: [], stages: [], undone: [] };
  const isRevert = run.operation === 'Revert';

  async function classify(
    stage: Omit<InterruptedStage, 'runId'>,
    onCompleted: (state: RunDescription) => Promise<void>,
  ): Promise<void> {
    const described = await runs.describeChild({ workflowId, runId }, stage.workflowId);
    if (described === undefined) return;
    if (described.state === 'Running') found.open.push(described);
    else if (described.state === 'Completed') await onCompleted(described);
    else found.torn.push({ ...stage, runId: described.runId });
  }

  async function inspect(index: number, status: StageStatus): Promise<void> {
    const takeStatus = async (stage: RunDescription): Promise<void> => {
      const { status: last, told } = await runs.stageResult(stage);
      found.stages.push({ index, status: last, ...(told && { told }) });
    };
    const own = { workflowId: stageWorkflowId(workflowId, index), index, isShown: true };
    const rollback = { workflowId: rollbackWorkflowId(workflowId, index), index, isShown: isRevert };
    if (isRevert) {
      if (!isTerminalItem(status.phase)) await classify(rollback, takeStatus);
      return;
    }
    if (!isTerminalItem(status.phase)) await classify(own, takeStatus);
    // A stage is only rolled back after it has ended.
    if (status.phase === 'Pending') return;
    await classify(rollback, async (stage) => {
      found.undone.push(...listUndonePositions(index, (await runs.stageResult(stage)).status));
    });
  }

  await forEachWithLimit([...run.stages.entries()], CONCURRENCY, (entry) => inspect(...entry));
  return found;
}
