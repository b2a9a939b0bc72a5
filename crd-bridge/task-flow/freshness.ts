/** Checks that a run or rescue was requested recently and was not re-created by GitOps or a restore (F1.4). */
import { parseEpochAnnotation } from '../../api/core/epoch-annotation.js';
import { ANNOTATIONS } from '../../api/core/group.js';
import { isObject, parseJson } from '../../api/core/json.js';
import type { Refusal } from '../../api/core/refusal.js';
import { isFreshRequestTime, MAX_REQUEST_AGE_MS } from '../../api/core/request-age.js';
import type { Resource } from '../../api/task-flow/kind.js';
import { flowAnnotationKey, getFlowAnnotation, requestedAt } from '../../api/task-flow/annotations.js';
import { isGitOps, findRestoreKey } from '../../api/core/foreign-marks.js';

/** Whether an object that has no workflow yet is a copy of another object. */
export function isCopiedObject({ metadata }: Resource): boolean {
  if (parseEpochAnnotation(metadata) !== undefined) return false;
  const recorded = parseJson(metadata.annotations?.[ANNOTATIONS.workflow] ?? '');
  const isOfAnother =
    isObject(recorded) &&
    typeof recorded.workflowId === 'string' &&
    !recorded.workflowId.includes(`/${metadata.uid?.slice(0, 8) ?? ''}/`);
  return isOfAnother || findRestoreKey(metadata) !== undefined;
}

/** Returns the reason why a request may not start, or undefined if it may. */
export function checkRequestFreshness(
  kind: { group: string },
  object: Resource,
  now: number,
): Refusal | undefined {
  if (isCopiedObject(object))
    return {
      reason: 'RestoredCopy',
      message: 'this object is a copy of an earlier request; create a new one if it is still needed',
    };
  const key = flowAnnotationKey(kind, 'requested-at');
  const tooOld = (why: string): Refusal => ({
    reason: 'RequestTooOld',
    message: `${why}; create a new one with the current time (RFC 3339) in the annotation ${key}`,
  });
  const stated = getFlowAnnotation(kind, object, 'requested-at');
  if (stated === undefined && isGitOps(object.metadata))
    return tooOld('the object is managed by a GitOps tool and has no request time');
  const at = requestedAt(kind, object);
  return isFreshRequestTime(Date.parse(at), now)
    ? undefined
    : tooOld(`the request was made at "${at}" and did not start within ${MAX_REQUEST_AGE_MS / 1000} s`);
}
