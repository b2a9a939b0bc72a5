/** The admission stamp, which proves who requested a run. */
import { IAC_ANNOTATIONS } from '../../../api/terraform/annotations.js';
import type { Sealer } from '../../../api/core/seal.js';
import { createAdmissionStamps } from '../../core/admission/stamp.js';
import type { AdmissionStamps } from '../../core/admission/stamp.js';

export const createRunStamps = (sealer: Pick<Sealer, 'seal' | 'verify'>): AdmissionStamps =>
  createAdmissionStamps(sealer, {
    kind: 'TerraformRun',
    annotation: IAC_ANNOTATIONS.admission,
    covers: [IAC_ANNOTATIONS.requestedBy, IAC_ANNOTATIONS.requester, IAC_ANNOTATIONS.origin],
    one: 'a run',
    purpose: 'to run the workspace intentionally',
  });
