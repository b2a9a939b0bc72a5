import { isHiddenValue } from '../../../api/plan/snapshot/hidden-values.js';
import { withBodyExcerpt } from '../../../api/plan/snapshot/body-excerpt.js';
import type { ActionStatus, StageStatus } from '../../../api/plan/types.js';
import type { StageChanges } from '../stage/changes.js';
import type { StageResult } from '../contract.js';
import type { RunMirror } from '../run-mirror.js';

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
  // Whole bodies do not count: a rollback needs them, and they have their own limit (S3.61).
  const isSmall = JSON.stringify(mapActions(status, withExcerpt)).length <= MAX_RESULT_CHARACTERS;
  if (!isSmall) await mirror?.flush({ stages: [changes.take()] });
  const pace = mirror?.options().pace;
  return {
    status: isSmall ? status : mapActions(status, withoutBulk),
    ...(!isSmall && mirror !== undefined && { told: true }),
    ...(pace !== undefined && { pace }),
  };
}

/** Keeps only what a rollback needs. It drops messages, and response bodies except those stored for a rollback. */
function withoutBulk({ message: _, earlierAttempts: __, ...action }: ActionStatus): ActionStatus {
  const { outputs } = action;
  if (outputs?.httpResponse === undefined || withBodyExcerpt(outputs) !== outputs) return action;
  const { statusCode, body } = outputs.httpResponse;
  if (isHiddenValue(body)) return action;
  return { ...action, outputs: { ...outputs, httpResponse: { statusCode, truncated: true } } };
}

const withExcerpt = (action: ActionStatus): ActionStatus =>
  action.outputs === undefined ? action : { ...action, outputs: withBodyExcerpt(action.outputs) };

const mapActions = (status: StageStatus, change: (action: ActionStatus) => ActionStatus): StageStatus => ({
  ...status,
  workflowExecutions: status.workflowExecutions?.map((workflow) => ({
    ...workflow,
    actionStatuses: workflow.actionStatuses?.map(change),
  })),
});
