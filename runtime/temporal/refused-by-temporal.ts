import { isGrpcServiceError } from '@temporalio/client';

const PERMISSION_DENIED = 7;
const UNIMPLEMENTED = 12;
const UNAUTHENTICATED = 16;

/** Whether Temporal rejected the request, as opposed to failing to process it. */
export const isRefusedByTemporal = (error: unknown): boolean =>
  isGrpcServiceError(error) && [PERMISSION_DENIED, UNIMPLEMENTED, UNAUTHENTICATED].includes(error.code);
