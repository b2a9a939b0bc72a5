/** A plan may go on after a failure, but not after its approvers have refused (O2.4). */
import { isRefusedApproval } from '../../../api/plan/reasons/properties.js';
import type { ActionStatus } from '../../../api/plan/types.js';
import type { Cause } from '../../core/outcome.js';
import { isPatched } from '../../core/patches.js';

export const hasRefusedApproval = (actions: readonly ActionStatus[] = []): boolean =>
  actions.some(isRefusedApproval) && isPatched('rejection-is-final');

export const AFTER_REFUSAL: Cause = {
  reason: 'DependencyFailed',
  message: 'an earlier approval was not given',
};
