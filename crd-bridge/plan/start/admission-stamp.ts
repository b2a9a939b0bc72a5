/** The stamp by which admission says who asked for an execution (S5.8). */
import { ANNOTATIONS } from '../../../api/core/group.js';
import type { Sealer } from '../../../api/core/seal.js';
import { createAdmissionStamps } from '../../core/admission-stamp.js';
import type { AdmissionStamps } from '../../core/admission-stamp.js';

/** Stamps of executions. */
export const executionStamps = (sealer: Pick<Sealer, 'seal' | 'verify'>): AdmissionStamps =>
  createAdmissionStamps(sealer, {
    kind: 'DRPlanExecution',
    annotation: ANNOTATIONS.admission,
    covers: [ANNOTATIONS.requestedBy, ANNOTATIONS.requester, ANNOTATIONS.authorizedAs],
    one: 'an execution',
    purpose: 'to run the plan on purpose',
  });
