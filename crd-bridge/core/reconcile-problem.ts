/** Turns a reconcile error into a reason and message for the object's status. */
import { isGrpcDeadlineError, isGrpcServiceError } from '@temporalio/client';
import { errorMessage } from '../../api/core/errors.js';
import { truncateWithEllipsis } from '../../api/core/text.js';
import { KubeError } from '../../kube/error.js';

/** A stable reason, and a message that never includes the object's content. */
export interface ReconcileProblem {
  reason:
    | 'TemporalUnreachable'
    | 'TemporalRefused'
    | 'ApiServerUnavailable'
    | 'ApiServerRefused'
    | 'InternalError';
  message: string;
}

/** Reasons of the Progressing condition that are cleared by the next successful step. */
export const TRANSIENT_PROBLEM_REASONS: ReadonlySet<string> = new Set<
  ReconcileProblem['reason'] | 'WaitingForTurn' | 'Starting'
>([
  'TemporalUnreachable',
  'TemporalRefused',
  'ApiServerUnavailable',
  'ApiServerRefused',
  'InternalError',
  'WaitingForTurn',
  'Starting',
]);

const MAX_MESSAGE = 300;
/**
 * gRPC codes that mean Temporal is unreachable: DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED, ABORTED, INTERNAL, UNAVAILABLE.
 */
const UNREACHABLE_CODES = new Set([4, 8, 10, 13, 14]);

/** Classifies an error by the component that needs attention. */
export function describeReconcileError(error: unknown): ReconcileProblem {
  if (error instanceof KubeError) {
    const isRefused = error.code >= 400 && error.code < 500 && error.code !== 408 && error.code !== 429;
    return {
      reason: isRefused ? 'ApiServerRefused' : 'ApiServerUnavailable',
      message: `the API server ${isRefused ? 'rejected a request from the bridge' : 'is not responding to the bridge'}: ${truncateWithEllipsis(error.message, MAX_MESSAGE)}; retrying`,
    };
  }
  const cause = error instanceof Error ? (error.cause ?? error) : error;
  const grpc = [error, cause].find((one) => isGrpcServiceError(one) || isGrpcDeadlineError(one));
  if (grpc !== undefined) {
    const { code, details, message } = grpc as { code?: number; details?: string; message: string };
    const isUnreachable = code === undefined || UNREACHABLE_CODES.has(code);
    return {
      reason: isUnreachable ? 'TemporalUnreachable' : 'TemporalRefused',
      message: `Temporal ${isUnreachable ? 'is not responding' : 'rejected the request'}: ${truncateWithEllipsis(details === undefined || details === '' ? message : details, MAX_MESSAGE)}; retrying`,
    };
  }
  const message = errorMessage(error);
  return {
    reason: 'InternalError',
    message: `internal error in the bridge: ${truncateWithEllipsis(message, MAX_MESSAGE)}; retrying, see the bridge's log for details`,
  };
}
