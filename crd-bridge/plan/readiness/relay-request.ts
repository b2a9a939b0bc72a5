import { API_VERSION, FIELD_MANAGER } from '../../../api/core/group.js';
import { CHECK_READINESS_ANNOTATION, hasReadinessChecks } from '../../../api/plan/readiness/names.js';
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import type { KubeClient } from '../../../kube/client.js';
import { readRequest } from './schedule.js';

/**
 * Copies a preview's request for an evaluation to its plan, so that a user who may run a plan but not patch it can ask
 * for one (O5.4). Call it before the preview starts: after a crash, the repeated start repeats the copy.
 */
export async function relayReadinessRequest(
  kube: KubeClient,
  preview: DRPlanExecution,
  plan: DRPlan,
): Promise<void> {
  const request = readRequest(preview);
  if (request === undefined || request === readRequest(plan) || !hasReadinessChecks(plan.spec)) return;
  const { namespace, name } = plan.metadata;
  await kube.patch(
    { apiVersion: API_VERSION, kind: 'DRPlan', namespace, name },
    { metadata: { annotations: { [CHECK_READINESS_ANNOTATION]: request } } },
    { kind: 'merge', fieldManager: FIELD_MANAGER },
  );
}
