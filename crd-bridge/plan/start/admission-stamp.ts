/** The admission stamp that records who requested an execution (S5.8). */
import { ANNOTATIONS } from '../../../api/core/group.js';
import type { Sealer } from '../../../api/core/seal.js';
import { createAdmissionStamps } from '../../core/admission-stamp.js';
import type { AdmissionStamps } from '../../core/admission-stamp.js';

export const executionStamps = (sealer: Pick<Sealer, 'seal' | 'verify'>): AdmissionStamps =>
  createAdmissionStamps(sealer, {
    kind: 'DRPlanExecution',
    annotation: ANNOTATIONS.admission,
    covers: [ANNOTATIONS.requestedBy, ANNOTATIONS.requester, ANNOTATIONS.authorizedAs],
    one: 'an execution',
    purpose: 'to run the plan intentionally',
  });
