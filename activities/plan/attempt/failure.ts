import type { Reason } from '../../../api/plan/reasons.js';
import { failedWithoutEffect, type FailureWithoutEffect } from '../../core/attempt-failure.js';

/** Fails an action before any effect, with a reason of the catalog. */
export const refuseAction: (reason: Reason, message: string) => FailureWithoutEffect = failedWithoutEffect;
