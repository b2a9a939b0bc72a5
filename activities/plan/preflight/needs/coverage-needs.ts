/** The permissions with which readiness compares the clusters of `spec.readiness.protects` (O5.10). */
import type { Protects } from '../../../../api/plan/schema/coverage.js';
import { POD_REFERENCE_KINDS, WORKLOAD_TYPES } from '../../../../api/plan/workloads.js';
import { coreObjects, optionalNeed, type Need } from './need.js';

export function listCoverageNeeds({ namespace }: Protects, side: 'from' | 'to'): Need[] {
  return [
    ...WORKLOAD_TYPES.map((type) => optionalNeed(['list'], { ...type, namespace })),
    ...(side === 'to' ? POD_REFERENCE_KINDS : ['Secret']).map((kind) => ({
      ...optionalNeed(['list'], coreObjects(kind, namespace)),
      listsSecrets: kind === 'Secret',
    })),
  ];
}
