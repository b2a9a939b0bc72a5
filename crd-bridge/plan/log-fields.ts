/**
 * Log fields that identify an execution. The worker and the bridge use the same fields, so that one search finds the
 * logs of both.
 */
import type { ObjectReference } from '../../api/core/schema.js';
import type { DRPlan } from '../../api/plan/types.js';
import { keyOf } from '../core/object-ref.js';
import type { CachedExecution } from './types.js';

export type ExecutionLogFields = Readonly<{ execution: string; plan: string }>;

export const executionLogFields = (
  execution: Pick<CachedExecution, 'metadata' | 'spec'>,
): ExecutionLogFields => ({
  execution: keyOf(execution),
  plan: execution.spec.planRef,
});

export const planRunLogFields = (run: {
  namespace: string;
  name: string;
  plan: { name: string };
}): ExecutionLogFields => ({
  execution: `${run.namespace}/${run.name}`,
  plan: run.plan.name,
});

/** Returns the log fields of the execution that holds a plan's lock. */
export const lockHolderLogFields = (
  { metadata }: Pick<DRPlan, 'metadata'>,
  { namespace = metadata.namespace, name }: Pick<ObjectReference, 'name' | 'namespace'>,
): ExecutionLogFields => ({ execution: `${namespace ?? ''}/${name}`, plan: metadata.name });
