/** What keeps a run from starting by accident, late or twice: decided from the object alone (T1.3). */
import type { Refusal } from '../../../api/core/refusal.js';
import type { TerraformRun } from '../../../api/terraform/schema/run.js';
import { isGitOps, restoreKey, trackingKey } from '../../core/foreign-marks.js';
import { checkRequestTime, requestTooOld } from '../../core/request-time.js';

const START_DEADLINE_SECONDS = 900;
type Asked = Pick<TerraformRun, 'metadata' | 'spec'>;

/** Why a run never starts; undefined where it may. */
export function checkStart(run: Asked, now: Date): Refusal | undefined {
  return checkCopy(run) ?? checkRequestedAt(run, now) ?? checkDeadline(run, now);
}

/** A run that a restore tool has brought back has run already. */
function checkCopy({ metadata }: Asked): Refusal | undefined {
  const key = restoreKey(metadata);
  return key === undefined
    ? undefined
    : {
        reason: 'RestoredCopy',
        message: `not started: this is a copy of a run, it carries "${key}", which a restore tool has set; create a new run without it`,
      };
}

/** A run that was asked for at another time than it was created: a tool that applies it again must not begin it again. */
export function checkRequestedAt({ metadata, spec }: Asked, now: Date): Refusal | undefined {
  const { requestedAt, startDeadlineSeconds = START_DEADLINE_SECONDS } = spec;
  if (requestedAt === undefined) {
    return isGitOps(metadata)
      ? requestTooOld(
          `"${trackingKey(metadata) ?? ''}" says that a GitOps tool keeps this run, and it does not say when it was asked for`,
          AGAIN,
        )
      : undefined;
  }
  if (Number.isNaN(Date.parse(requestedAt))) {
    return {
      reason: 'InvalidField',
      message: `spec.requestedAt: is ${JSON.stringify(requestedAt)}; must be a time such as 2026-01-31T09:00:00Z`,
    };
  }
  return checkRequestTime({ requestedAt, seconds: startDeadlineSeconds }, { now, again: AGAIN });
}

/** What to do with a request that came too late. */
const AGAIN = 'create a run';

function checkDeadline({ metadata, spec }: Asked, now: Date): Refusal | undefined {
  const seconds = spec.startDeadlineSeconds ?? START_DEADLINE_SECONDS;
  const deadline = Date.parse(metadata.creationTimestamp ?? '') + seconds * 1000;
  if (Number.isNaN(deadline) || now.getTime() <= deadline) return undefined;
  return {
    reason: 'StartDeadlineExceeded',
    message: `not started: it was created at ${metadata.creationTimestamp} and had to start within ${seconds}s (spec.startDeadlineSeconds); create a new run`,
  };
}
