/** Which workflow looks after an object whose definition is another project's, and has no field for that. */
import { ANNOTATIONS } from './group.js';
import { isObject, parseJson } from './json.js';

/** The workflow that looks after an object. */
export interface AnnotatedEpoch {
  epoch: number;
  workflowId: string;
  /** The run that the epoch began with. */
  firstRunId: string;
  /** Identity of the Temporal that it runs in. */
  namespaceId?: string;
  clusterId?: string;
}

interface Metadata {
  uid?: string;
  annotations?: Record<string, string>;
}

const MAX_EPOCH = 2 ** 31;

/** Reads the annotation. Undefined where it is missing, malformed, or came with a copy of another object. */
export function annotatedEpoch({ uid = '', annotations }: Metadata): AnnotatedEpoch | undefined {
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

/** The annotations of an object with its epoch. */
export const withAnnotatedEpoch = (
  { annotations }: Metadata,
  epoch: AnnotatedEpoch,
): Record<string, string> => ({
  ...annotations,
  [ANNOTATIONS.workflow]: JSON.stringify(epoch),
});
