/** Maps errors to HTTP responses. */
import {
  OPERATION_ERRORS,
  type OperationErrorReason,
} from '../../../../api/terraform/operation/operation.js';
import { BlobMissing, StoreDamaged, StoreUnavailable } from '../../store/backend.js';
import { StoreRefused } from '../../store/refused.js';

/** The request was rejected and had no effect. */
export class RequestRefused extends Error {
  override readonly name = 'Refusal';
  readonly reason: OperationErrorReason;

  constructor(reason: OperationErrorReason, message: string) {
    super(message);
    this.reason = reason;
  }
}

export interface ErrorResponse {
  status: number;
  reason: string;
  message: string;
  /** Whether this is a server-side fault, which needs attention and is logged. */
  isFault: boolean;
}

export function toErrorResponse(error: unknown): ErrorResponse {
  if (error instanceof RequestRefused) {
    const { reason, message } = error;
    return { status: OPERATION_ERRORS[reason], reason, message, isFault: false };
  }
  if (error instanceof StoreRefused) {
    const { message } = error;
    const reason: OperationErrorReason =
      error.reason === 'UnknownRun' || error.reason === 'UnknownWorkspace'
        ? 'UnknownOperation'
        : error.reason;
    return { status: OPERATION_ERRORS[reason], reason, message, isFault: false };
  }
  if (error instanceof StoreUnavailable)
    return {
      status: 503,
      reason: 'Unavailable',
      message: 'the store is unavailable; try again',
      isFault: true,
    };
  if (error instanceof StoreDamaged || error instanceof BlobMissing)
    return { status: 500, reason: 'Damaged', message: error.message, isFault: true };
  return {
    status: 500,
    reason: 'Internal',
    message: 'internal error in drover-server; see its log for details',
    isFault: true,
  };
}
