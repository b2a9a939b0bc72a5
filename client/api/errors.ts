/** Why a call failed. */
export type DroverErrorCode =
  /** The kubeconfig or the context is missing or unreadable. */
  | 'InvalidConfig'
  /** An argument is wrong. */
  | 'Invalid'
  /** Admission rejected the request, for example because the plan does not exist. See `reason`. */
  | 'Refused'
  /** The state of the execution does not allow the call, for example a revert of a running execution. */
  | 'InvalidState'
  /** The execution does not exist, or was deleted during a watch. */
  | 'NotFound'
  | 'AlreadyExists'
  /** Authentication or authorization failed. */
  | 'Forbidden'
  /** The API server did not respond. A write may have taken effect. */
  | 'Unreachable'
  | 'Timeout'
  | 'Aborted'
  /** Any other failure, such as missing CRDs or an unavailable webhook. */
  | 'ApiError';

/** The error that every client method throws. */
export class DroverError extends Error {
  override readonly name = 'DroverError';
  readonly code: DroverErrorCode;
  /** The CamelCase reason that the API server or admission gave, such as `PlanNotFound`. */
  readonly reason: string | undefined;

  constructor(
    code: DroverErrorCode,
    message: string,
    options?: { cause?: unknown; reason?: string | undefined },
  ) {
    super(message, options);
    this.code = code;
    this.reason = options?.reason;
  }
}
