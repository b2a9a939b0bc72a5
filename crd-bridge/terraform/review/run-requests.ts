import { RUN_REQUEST_VERBS } from '../../../api/terraform/annotations.js';
import { TERRAFORM_GROUP } from '../../../api/terraform/kind-names.js';
import type { RequestRules } from '../../core/admission/requests.js';

/** The manual requests that a run accepts. */
export const RUN_REQUESTS: RequestRules = { group: TERRAFORM_GROUP, verbs: RUN_REQUEST_VERBS };
