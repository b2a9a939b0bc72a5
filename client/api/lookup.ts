import type { DRPlanExecution } from '../../api/plan/types.js';
import type { CallOptions } from '../../kube/client.js';
import { EXECUTION_TYPE, type ExecutionKey } from '../shared/executions.js';
import type { Connection } from './connect.js';
import { DroverError } from './errors.js';
import type { ExecutionRef } from './types.js';

/** An execution to act on. With a uid, another execution of the same name does not match. */
export type Target = ExecutionKey & { uid?: string };

export function resolveRef({ namespace }: Connection, ref: ExecutionRef): Target {
  const target =
    typeof ref === 'string'
      ? { namespace, name: ref }
      : { namespace: ref.namespace, name: ref.name, uid: ref.uid };
  // Without a name, a request would address the whole collection.
  if (!target.name) throw new DroverError('Invalid', 'the name of the execution is empty; pass a name');
  return target;
}

export const describeTarget = ({ namespace, name }: Target): string => `execution ${namespace}/${name}`;

export const notFound = (target: Target): DroverError =>
  new DroverError('NotFound', `${describeTarget(target)} does not exist or was deleted`);

export async function readExecution(
  { kube }: Connection,
  target: Target,
  call: CallOptions,
): Promise<DRPlanExecution> {
  const { namespace, name, uid } = target;
  const found = await kube.get<DRPlanExecution>({ ...EXECUTION_TYPE, namespace, name }, call);
  if (found === undefined || (uid !== undefined && found.metadata.uid !== uid)) throw notFound(target);
  return found;
}
