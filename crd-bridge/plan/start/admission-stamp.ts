/** The admission stamp that records who requested an execution (S5.8). */
import { ANNOTATIONS, FINALIZERS } from '../../../api/core/group.js';
import type { Sealer } from '../../../api/core/seal.js';
import type { KubeObject } from '../../../kube/object.js';
import { createAdmissionStamps } from '../../core/admission/stamp.js';
import type { AdmissionStamps } from '../../core/admission/stamp.js';

export const executionStamps = (sealer: Pick<Sealer, 'seal' | 'verify'>): AdmissionStamps =>
  createAdmissionStamps(sealer, {
    kind: 'DRPlanExecution',
    annotation: ANNOTATIONS.admission,
    covers: [ANNOTATIONS.requestedBy, ANNOTATIONS.requester, ANNOTATIONS.authorizedAs],
    one: 'an execution',
    purpose: 'to run the plan intentionally',
  });

/** The admission webhook skips the bridge's own requests, so the bridge adds the stamp itself. */
export function addAdmissionStamp(sealer: Sealer, execution: KubeObject): KubeObject {
  const { metadata } = execution;
  const { annotations = {}, namespace = '' } = metadata;
  const { requestedBy, requester, authorizedAs, admission } = ANNOTATIONS;
  const stamp = executionStamps(sealer).write(execution, {
    namespace,
    requester: {
      [requestedBy]: annotations[requestedBy],
      [requester]: annotations[requester],
      [authorizedAs]: annotations[authorizedAs],
    },
    now: new Date(),
  });
  return {
    ...execution,
    metadata: {
      ...metadata,
      annotations: { ...annotations, [admission]: stamp },
      finalizers: [FINALIZERS.execution],
    },
  };
}
