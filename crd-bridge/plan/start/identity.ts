import { findParentReference } from '../../../api/plan/runs/links.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import type { TemporalIdentity } from '../../core/temporal-identity.js';
import type { ExecutionIdentity } from '../lock/plan-state.js';

/** Returns the fields of an execution that its plan's status refers to. */
export function executionIdentityOf(execution: DRPlanExecution): ExecutionIdentity {
  const { name, namespace = 'default', uid = '' } = execution.metadata;
  const { operationType: operation, revertExecutionRef: target, mode, runMode } = execution.spec;
  const follows = operation === 'Revert' ? findParentReference(execution)?.uid : undefined;
  return {
    name,
    namespace,
    uid,
    operation,
    ...(operation === 'Execute' && mode !== undefined && { mode }),
    ...(operation === 'Execute' && runMode !== undefined && { runMode }),
    ...(operation === 'Revert' && target !== undefined && { target: { name: target } }),
    ...(follows !== undefined && { follows }),
  };
}

export const formatTemporalIdentity = (
  temporal: (TemporalIdentity & { namespace?: string }) | undefined,
): string =>
  `Temporal namespace ${temporal?.namespaceId ?? ''}${temporal?.namespace === undefined ? '' : ` (${temporal.namespace})`}${temporal?.clusterId === undefined ? '' : ` of cluster ${temporal.clusterId}`}`;
