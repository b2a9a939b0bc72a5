/** Records on each plan the cluster that its actions without a target were written for (S10.15). */
import { ANNOTATIONS, API_VERSION, FIELD_MANAGER } from '../../api/core/group.js';
import type { DRPlan } from '../../api/plan/types.js';
import { ignoring, isNotFound } from '../../kube/error.js';
import type { Restorer } from './restorer.js';

/**
 * Gives this cluster's plans the annotations of these, except those that have come back to their own cluster.
 *
 * @param own the ID of this cluster
 */
export async function markPlans(restorer: Restorer, plans: readonly DRPlan[], own: string): Promise<void> {
  await restorer.each('the origin of plans', plans, async (plan) => {
    const { namespace, name } = plan.metadata;
    const cluster = plan.metadata.annotations?.[ANNOTATIONS.writtenFor] ?? own;
    // Admission would put a removed annotation back.
    const annotations = { [ANNOTATIONS.writtenFor]: cluster === own ? '' : cluster };
    await restorer.kube
      .patch(
        { apiVersion: API_VERSION, kind: 'DRPlan', namespace, name },
        { metadata: { annotations } },
        { kind: 'merge', fieldManager: FIELD_MANAGER },
      )
      // A plan that could not be created has been reported.
      .catch(ignoring(isNotFound));
  });
}
