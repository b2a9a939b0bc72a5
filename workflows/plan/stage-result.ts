import type { StageStatus } from '../../api/plan/types.js';
import type { StageChanges } from './changes.js';
import type { StageResult } from './contract.js';
import type { RunMirror } from './run-mirror.js';

/**
 * A larger result is mirrored to status first and returned to the parent in reduced form, because payloads are limited
 * to 2 MiB.
 */
const MAX_RESULT_CHARACTERS = 250_000;

/** Builds a stage's result within the size limit. `mirror` is undefined if status does not show the stage. */
export async function buildStageResult(
  status: StageStatus,
  changes: StageChanges,
  mirror: RunMirror | undefined,
): Promise<Pick<StageResult, 'status' | 'told' | 'pace'>> {
  const isSmall = JSON.stringify(status).length <= MAX_RESULT_CHARACTERS;
  if (!isSmall) await mirror?.flush({ stages: [changes.take()] });
  const pace = mirror?.options().pace;
  return {
    status: isSmall ? status : withoutBulk(status),
    ...(!isSmall && mirror !== undefined && { told: true }),
    ...(pace !== undefined && { pace }),
  };
}

/** Keeps only what a rollback needs, dropping response bodies and messages. */
function withoutBulk(status: StageStatus): StageStatus {
  return {
    ...status,
    workflowExecutions: status.workflowExecutions?.map((workflow) => ({
      ...workflow,
      actionStatuses: workflow.actionStatuses?.map(({ message: _, outputs, ...action }) => {
        if (outputs === undefined) return action;
        const { httpResponse: __, ...refs } = outputs;
        return { ...action, outputs: refs };
      }),
    })),
  };
}
