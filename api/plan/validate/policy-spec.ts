import type { Problem } from '../../core/problem.js';
import { policySpecSchema } from '../schema/policy.js';
import { readSpec } from '../../core/schemas/fields.js';

/** Validates a DRPolicy in isolation. A malformed value yields problems, never an exception. */
export function validatePolicySpec(policy: unknown): Problem[] {
  const read = readSpec(policySpecSchema, policy, 'DRPolicy');
  return read.ok ? [] : read.problems;
}
