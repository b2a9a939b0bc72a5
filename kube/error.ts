/** A `Status` response from the API server, or a failure to get a response. */
export class KubeError extends Error {
  override readonly name = 'KubeError';
  /** HTTP status code, or 0 if there was no response. */
  readonly code: number;
  /** Machine-readable reason: `NotFound`, `AlreadyExists`, `Conflict`, `Invalid`, `Forbidden`, `Unreachable`, … */
  readonly reason: string;
  /** The delay requested by the server's Retry-After header, in milliseconds. */
  readonly retryAfterMs: number | undefined;
  /** `details` of the Status. */
  readonly details: StatusDetails | undefined;

  constructor(
    message: string,
    options: {
      code: number;
      reason: string;
      retryAfterMs?: number;
      details?: StatusDetails;
      cause?: unknown;
    },
  ) {
    super(message, { cause: options.cause });
    this.code = options.code;
    this.reason = options.reason;
    this.retryAfterMs = options.retryAfterMs;
    this.details = options.details;
  }
}

/** The `details` field of a Status. */
export interface StatusDetails {
  kind?: string;
  name?: string;
  uid?: string;
  causes?: { field?: string; message?: string; reason?: string }[];
  retryAfterSeconds?: number;
}

/** Whether a retry may succeed: no response, a conflict, rate limiting, or a server error. */
export function isRetryable(error: unknown): boolean {
  return (
    error instanceof KubeError &&
    (error.code === 0 || error.code === 409 || error.code === 429 || error.code >= 500) &&
    error.reason !== 'AlreadyExists'
  );
}

/** Whether the object does not exist. A 404 for an unknown kind or path does not prove that. */
export const isNotFound = (error: unknown): error is KubeError =>
  error instanceof KubeError &&
  error.code === 404 &&
  error.reason !== 'KindNotFound' &&
  error.reason !== 'UnknownPath';

/** Whether the cluster does not serve the kind, usually because its CRD is not installed. */
export const isKindNotFound = (error: unknown): error is KubeError =>
  error instanceof KubeError && error.reason === 'KindNotFound';

export const isAlreadyExists = (error: unknown): error is KubeError =>
  error instanceof KubeError && error.reason === 'AlreadyExists';

/** Whether a precondition (resourceVersion, uid) failed or field ownership conflicted. */
export const isConflict = (error: unknown): error is KubeError =>
  error instanceof KubeError && error.code === 409 && error.reason !== 'AlreadyExists';

/** Whether a response exceeded the caller's size limit. */
export const isTooLarge = (error: unknown): error is KubeError =>
  error instanceof KubeError && error.reason === 'AnswerTooLarge';

/** An admission policy and a proxy also answer with 403. */
export const isForbiddenByRbac = ({ code, message }: KubeError): boolean =>
  code === 403 && /cannot \w+ resource/.test(message);

export const isForbidden = (error: unknown): boolean => error instanceof KubeError && error.code === 403;

/** For `catch`: turns an error that passes one of the tests into undefined, and rethrows any other. */
export function ignoring(...tests: ((error: unknown) => boolean)[]): (error: unknown) => undefined {
  return (error) => {
    if (!tests.some((test) => test(error))) throw error;
  };
}
