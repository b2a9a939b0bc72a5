/** Keeps the guard of a takeover through `kubectl replace` and GitOps tools that replace objects (S10.15). */
import { ANNOTATIONS } from '../../../api/core/group.js';
import { asWarning } from '../../../api/core/warning.js';
import { allowedResponse, annotationPatch } from '../../core/admission/review.js';
import type { ReviewRequest, ReviewResponse } from '../../core/admission/review.js';

const KEY = ANNOTATIONS.writtenFor;

export function keepWrittenFor({ object, oldObject }: ReviewRequest): ReviewResponse {
  const cluster = oldObject?.metadata.annotations?.[KEY];
  if (!cluster || object === undefined || object.metadata.annotations?.[KEY] !== undefined)
    return allowedResponse();
  const warning = `the plan still counts as written for cluster ${cluster}; to end that, set the annotation ${KEY} to ""`;
  return {
    allowed: true,
    warnings: [asWarning('ProtectionKept', warning)],
    patch: annotationPatch(object, { [KEY]: cluster }),
  };
}
