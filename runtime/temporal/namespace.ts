import { isGrpcServiceError } from '@temporalio/client';

const NOT_FOUND = 5;
const UNAUTHENTICATED = 16;

/**
 * Converts an error from describing a namespace into a user-facing message.
 *
 * @returns undefined if the error does not prove that the namespace is unusable, because a client can be allowed to use
 *   a namespace without being allowed to describe it
 */
export function explainNamespaceError(
  error: unknown,
  { address, namespace }: { address: string; namespace: string },
): string | undefined {
  if (!isGrpcServiceError(error)) return undefined;
  switch (Number(error.code)) {
    case NOT_FOUND:
      return `Temporal at ${address} has no namespace "${namespace}": create it ("temporal operator namespace create --namespace ${namespace}"), or set TEMPORAL_NAMESPACE to an existing one`;
    case UNAUTHENTICATED:
      return `Temporal at ${address} rejected the request as unauthenticated (${error.details}): set TEMPORAL_API_KEY or a client certificate that is valid for namespace "${namespace}"`;
    default:
      return undefined;
  }
}
