/** Decides whether admission rejects the mistakes of a workflow, a plan or a trigger (S17.1). */
import { isDeepStrictEqual } from 'node:util';
import { findGitOpsTrackingKey, findRestoreKey } from '../../../api/core/foreign-marks.js';
import { RESTORE_FIELD_MANAGER } from '../../../api/core/group.js';
import { rejectMistakes, type Problem } from '../../../api/core/problem.js';
import type { ReviewRequest } from '../../core/admission/review.js';

/**
 * What was stored before is admitted with a warning, so that a restore brings back every plan. A client that only
 * claims to restore gains nothing, because the mistake still refuses its Planned runs.
 */
export function rejectNewMistakes(
  { object, oldObject, fieldManager }: ReviewRequest,
  problems: readonly Problem[],
): Problem[] {
  const metadata = object?.metadata ?? {};
  const isStored =
    fieldManager === RESTORE_FIELD_MANAGER ||
    (oldObject === undefined
      ? findRestoreKey(metadata) !== undefined
      : isDeepStrictEqual(oldObject.spec, object?.spec));
  if (isStored) return [...problems];
  // Helm and GitOps tools update a plan before the workflow that declares its new parameter.
  const mayPrecedeWorkflow = oldObject !== undefined && findGitOpsTrackingKey(metadata) !== undefined;
  return problems.flatMap((problem) =>
    mayPrecedeWorkflow && problem.reason === 'UnknownParameter' ? problem : rejectMistakes([problem]),
  );
}
