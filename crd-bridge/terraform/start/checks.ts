/** Prevents a run from starting by accident, too late or twice. The checks use only the object itself (T1.3). */
import type { Refusal } from '../../../api/core/refusal.js';
import { START_DEADLINE_SECONDS } from '../../../api/core/start-deadline.js';
import type { TerraformRun } from '../../../api/terraform/schema/run.js';
import { isGitOps, findRestoreKey, findGitOpsTrackingKey } from '../../../api/core/foreign-marks.js';
import { checkRequestTime, requestTooOld } from '../../core/admission/request-time.js';

type RunToCheck = Pick<TerraformRun, 'metadata' | 'spec'>;

/** Returns a refusal if the run must never start. */
export function checkTfRunStart(run: RunToCheck, now: Date): Refusal | undefined {
  return checkRestoredCopy(run) ?? checkRequestedAt(run, now) ?? checkDeadline(run, now);
}

/** A run that a backup tool has restored has already been executed. */
function checkRestoredCopy({ metadata }: RunToCheck): Refusal | undefined {
  const key = findRestoreKey(metadata);
  return key === undefined
    ? undefined
    : {
        reason: 'RestoredCopy',
        message: `not started: this run is a restored copy (a restore tool set "${key}"); create a new run without that key`,
      };
}

/**
 * Compares `spec.requestedAt` with the current time, so that a tool that reapplies the manifest does not start the run
 * again.
 */
export function checkRequestedAt({ metadata, spec }: RunToCheck, now: Date): Refusal | undefined {
  const { requestedAt, startDeadlineSeconds = START_DEADLINE_SECONDS } = spec;
  if (requestedAt === undefined) {
    return isGitOps(metadata)
      ? requestTooOld(
          `"${findGitOpsTrackingKey(metadata) ?? ''}" shows that a GitOps tool manages this run, but the run has no request time`,
          RETRY_HINT,
        )
      : undefined;
  }
  if (Number.isNaN(Date.parse(requestedAt))) {
    return {
      reason: 'InvalidField',
      message: `spec.requestedAt: is ${JSON.stringify(requestedAt)}; must be a time such as 2026-01-31T09:00:00Z`,
    };
  }
  return checkRequestTime({ requestedAt, seconds: startDeadlineSeconds }, { now, again: RETRY_HINT });
}

/** The suggested fix for a request that is too old. */
const RETRY_HINT = 'create a run';

function checkDeadline({ metadata, spec }: RunToCheck, now: Date): Refusal | undefined {
  const seconds = spec.startDeadlineSeconds ?? START_DEADLINE_SECONDS;
  const deadline = Date.parse(metadata.creationTimestamp ?? '') + seconds * 1000;
  if (Number.isNaN(deadline) || now.getTime() <= deadline) return undefined;
  return {
    reason: 'StartDeadlineExceeded',
    message: `not started: the run was created at ${metadata.creationTimestamp} and did not start within ${seconds}s (spec.startDeadlineSeconds); create a new run`,
  };
}
