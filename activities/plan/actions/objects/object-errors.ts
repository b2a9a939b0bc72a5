/** Interprets errors that occur partway through an action on several objects. */
import { findNonStringValues } from '../../../../api/plan/validate/string-maps.js';
import { keyOf } from '../../../../kube/client.js';
import { KubeError } from '../../../../kube/error.js';
import { describeKey } from '../../../../kube/object.js';
import type { KubeObject } from '../../../../kube/object.js';
import type { Attempt, AttemptResult } from '../../attempt/handler.js';
import { StaleAttempt } from '../../../core/abort.js';
import { fromKubeError, isSchemaFault } from '../../../core/kube-errors.js';
import type { ObjectTask } from '../../objects/object-task.js';

/**
 * Converts an error thrown partway through an action into a result. Errors that reveal nothing about the effect are
 * rethrown to the attempt runner.
 */
export function objectErrorToResult(
  error: unknown,
  task: ObjectTask | undefined,
  attempt: Attempt,
  effectSoFar: 'Done' | 'None' | 'Unknown',
): Extract<AttemptResult, { kind: 'retry' | 'failed' | 'interrupted' }> {
  if (error instanceof StaleAttempt) throw error;
  if (attempt.signal.aborted) return { kind: 'interrupted', effect: effectSoFar };
  if (!(error instanceof KubeError)) throw error;
  // A rejected write had no effect. But a rejected read after an accepted delete reveals nothing about the delete.
  const deletes = task?.operation === 'Delete' || task?.operation === 'Replace';
  const isRefused = isSchemaFault(error) || (!deletes && !isUnanswered(error));
  const isCertain = effectSoFar === 'Unknown' && isRefused;
  const effect = isCertain ? 'None' : effectSoFar;
  const annotated = task === undefined ? error : addObjectContext(error, task.object);
  return fromKubeError(annotated, { identity: attempt.identity, effect });
}

const isUnanswered = (error: KubeError): boolean => error.code === 0 || error.code >= 500;

/** Maximum number of fields listed in a message. */
const NAMED_FIELDS = 5;

/**
 * Adds the object's name to an error that lacks it. Also lists the fields that should be strings, which the API server
 * identifies poorly.
 */
export function addObjectContext(error: KubeError, object: KubeObject): KubeError {
  const { code, reason, retryAfterMs, details } = error;
  const shown = error.message.includes(object.metadata.name) ? [] : [`${describeKey(keyOf(object))}: `];
  const fields = isSchemaFault(error) ? findNonStringValues(object).map(({ path }) => path) : [];
  const named = fields.length === 0 ? [] : [` (not a string: ${fields.slice(0, NAMED_FIELDS).join(', ')})`];
  if (shown.length + named.length === 0) return error;
  return new KubeError([...shown, error.message, ...named].join(''), {
    code,
    reason,
    ...(retryAfterMs !== undefined && { retryAfterMs }),
    ...(details !== undefined && { details }),
    cause: error,
  });
}
