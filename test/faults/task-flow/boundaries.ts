/** The points at which a flow can be interrupted: before and after each task, and the gaps listed in F10.1. */
import { isAbandoned, getFlowAnnotation } from '../../../api/task-flow/annotations.js';
import { API } from '../../../components/task-flow/oceanbase/kinds/shared.js';
import oceanbase from '../../../components/task-flow/oceanbase/operator.js';
import { workflowIdOf } from '../../../scripts/task-flow/test-environment.js';
import type { InterceptedWrite } from '../write-interceptor.js';
import type { ProcessFault } from './process-faults.js';

type Change = InterceptedWrite & { previous: InterceptedWrite['object'] };

/** Gaps that end with a write by the bridge. */
const WRITES: Record<string, (change: Change) => boolean> = {
  'between start and annotation': ({ object, previous }) => workflowIdOf(object) !== workflowIdOf(previous),
  'between status and plan': ({ object, previous }) =>
    previous.status?.status === 'running' && object.status?.status === 'add observer',
  'between deletion flow and finalizer': ({ object, isStatus }) =>
    !isStatus && object.status?.status === 'finalizer finished' && !object.metadata.finalizers?.length,
  'between rescue and answer': ({ object, isStatus }) => isStatus && object.kind === oceanbase.rescue.kind,
  'before taking': ({ object, previous }) => isTaken(object) && !isTaken(previous),
  'between the end of a run and letting go': ({ object, previous }) => !isTaken(object) && isTaken(previous),
  'between abandoning and deleting': ({ object, operation }) =>
    operation === 'DELETE' && isAbandoned(API, object),
};

const isTaken = (object: InterceptedWrite['object']): boolean =>
  getFlowAnnotation(API, object, 'taken-by') !== undefined;

/** The gap that a write ends, if any. */
export const boundaryOf = ({ previous, ...write }: InterceptedWrite): string | undefined =>
  previous && Object.keys(WRITES).find((name) => WRITES[name]?.({ ...write, previous }));

const places = oceanbase.definitions.flatMap(({ kind, tasks }) =>
  [...tasks.keys()].map((name) => `${kind.kind}: ${name}`),
);

/** The names match those that `held-operator.ts` sends. */
export const BOUNDARIES = [
  ...[...places, 'demote', 'promote'].flatMap((place) => [`before ${place}`, `after ${place}`]),
  ...Object.keys(WRITES),
];

/** The object's workflow is terminated here, in the middle of an `each`. */
export const TERMINATED_AT = 'after OBZone: create new observer';

/**
 * Returns the most disruptive fault for a boundary. Killing the bridge loses a write. Killing the worker loses a
 * result, so the task runs again. A worker that is frozen before a task resumes alongside the attempt that replaced its
 * own.
 */
export function faultAtBoundary(boundary: string): ProcessFault {
  if (boundary in WRITES) return { signal: 'SIGKILL', victim: 'operatorBridge' };
  return { signal: boundary.startsWith('after') ? 'SIGKILL' : 'SIGSTOP', victim: 'operatorWorker' };
}
