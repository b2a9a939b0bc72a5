/** Options of Kubernetes API calls, and their encoding in a request. */
import type { RawRequest } from './transport.js';

export interface CallOptions {
  signal?: AbortSignal;
  timeoutMs?: number;
  onWarning?: RawRequest['onWarning'];
}

/** How the API server handles unknown fields: reject them, or drop them with a warning. */
export type FieldValidation = 'Strict' | 'Warn';

export interface GetOptions extends CallOptions {
  subresource?: 'status' | 'scale';
}

export interface WriteOptions extends GetOptions {
  fieldManager?: string;
  /** If unset, the server's default (Warn) applies. Servers before 1.25 ignore it. */
  fieldValidation?: FieldValidation | undefined;
  /** Requests a server-side dry run. */
  dryRun?: boolean;
}

export interface DeleteOptions extends CallOptions {
  /** Deletes only the object with this uid. */
  uid?: string;
  resourceVersion?: string;
  propagationPolicy?: 'Background' | 'Foreground' | 'Orphan';
  gracePeriodSeconds?: number;
  dryRun?: boolean;
}

export interface ListOptions extends CallOptions {
  namespace?: string;
  labelSelector?: string;
  fieldSelector?: string;
  limit?: number;
  continue?: string;
  resourceVersion?: string;
  resourceVersionMatch?: 'NotOlderThan' | 'Exact';
  /** Requests only `metadata`, so the items have no spec or status. */
  metadataOnly?: boolean;
  /**
   * Maximum response size in bytes. A larger response throws a KubeError with reason `AnswerTooLarge`. Default:
   * unlimited.
   */
  maxBytes?: number;
}

/** Extracts the timeout and the abort signal. */
export const pickCallOptions = (
  options: CallOptions | undefined,
): Pick<RawRequest, 'signal' | 'timeoutMs' | 'onWarning'> => ({
  ...(options?.onWarning !== undefined && { onWarning: options.onWarning }),
  ...(options?.signal !== undefined && { signal: options.signal }),
  ...(options?.timeoutMs !== undefined && { timeoutMs: options.timeoutMs }),
});

export const buildWriteQuery = (options: WriteOptions | undefined): Record<string, string | undefined> => ({
  fieldManager: options?.fieldManager ?? 'drover',
  fieldValidation: options?.fieldValidation,
  dryRun: options?.dryRun === true ? 'All' : undefined,
});

/** Builds the query parameters of a list or watch. */
export const buildListQuery = (
  options: ListOptions | undefined,
): Record<string, string | number | undefined> => ({
  labelSelector: options?.labelSelector,
  fieldSelector: options?.fieldSelector,
  limit: options?.limit,
  continue: options?.continue,
  resourceVersion: options?.resourceVersion,
  resourceVersionMatch: options?.resourceVersionMatch,
});

export function buildDeleteBody(options: DeleteOptions | undefined): object {
  const preconditions = {
    ...(options?.uid !== undefined && { uid: options.uid }),
    ...(options?.resourceVersion !== undefined && { resourceVersion: options.resourceVersion }),
  };
  return {
    apiVersion: 'v1',
    kind: 'DeleteOptions',
    ...(Object.keys(preconditions).length > 0 && { preconditions }),
    ...(options?.propagationPolicy !== undefined && { propagationPolicy: options.propagationPolicy }),
    ...(options?.gracePeriodSeconds !== undefined && { gracePeriodSeconds: options.gracePeriodSeconds }),
    ...(options?.dryRun === true && { dryRun: ['All'] }),
  };
}

/**
 * Identifies the collection of a kind. Copies fields one by one, so that passing a whole object as the type cannot turn
 * a list into a get.
 */
export const collectionOf = (
  { apiVersion, kind }: { apiVersion: string; kind: string },
  options: ListOptions | undefined,
): { apiVersion: string; kind: string; namespace?: string } => ({
  apiVersion,
  kind,
  ...(options?.namespace !== undefined && { namespace: options.namespace }),
});
