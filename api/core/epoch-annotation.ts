/**
 * Records an object's workflow in an annotation when its CRD belongs to another project and has no status field for it.
 */
import { ANNOTATIONS } from './group.js';
import { isObject, parseJson } from './json.js';

/** The workflow that manages an object. */
export interface AnnotatedEpoch {
  epoch: number;
  workflowId: string;
  /** ID of the epoch's first run. */
  firstRunId: string;
  /** Identifies the Temporal namespace and cluster that host the workflow. */
  namespaceId?: string;
  clusterId?: string;
}

interface Metadata {
  uid?: string;
  annotations?: Record<string, string>;
}

const MAX_EPOCH = 2 ** 31;

/** Parses the annotation. Returns undefined if it is missing, malformed or copied from another object. */
export function parseEpochAnnotation({ uid = '', annotations }: Metadata): AnnotatedEpoch | undefined {
  const value = parseJson(annotations?.[ANNOTATIONS.workflow] ?? '');
  if (!isObject(value)) return undefined;
  const { epoch, workflowId, firstRunId, namespaceId, clusterId } = value;
  if (typeof epoch !== 'number' || !Number.isInteger(epoch) || epoch < 1 || epoch > MAX_EPOCH)
    return undefined;
  if (typeof workflowId !== 'string' || typeof firstRunId !== 'string') return undefined;
  if (!workflowId.endsWith(`/${uid.slice(0, 8)}/${epoch}`)) return undefined;
  return {
    epoch,
    workflowId,
    firstRunId,
    ...(typeof namespaceId === 'string' && { namespaceId }),
    ...(typeof clusterId === 'string' && { clusterId }),
  };
}

/** Returns the object's annotations with the epoch annotation set. */
export const withAnnotatedEpoch = (
  { annotations }: Metadata,
  epoch: AnnotatedEpoch,
): Record<string, string> => ({
  ...annotations,
  [ANNOTATIONS.workflow]: JSON.stringify(epoch),
});
