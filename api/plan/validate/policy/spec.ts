import { errorsOf } from '../../../core/problem.js';
import type { Problem } from '../../../core/problem.js';
import { policySpecSchema } from '../../schema/policy.js';
import { error, formatFieldValue, readSpec } from '../../../core/schemas/fields.js';
import { describeReservedAudience, isReservedAudience } from '../../cloud/audiences.js';
import { checkUrl } from '../requests.js';
import { isTemplated } from '../sample.js';

/** Validates a DRPolicy in isolation. A malformed value yields problems, never an exception. */
export function validatePolicySpec(policy: unknown): Problem[] {
  const read = readSpec(policySpecSchema, policy, 'DRPolicy');
  if (!read.ok) return read.problems;
  return (read.value.audiences ?? []).flatMap(({ name, tokenUrls }, index) => {
    const path = `spec.audiences[${index}]`;
    return [
      ...checkAudience(name, `${path}.name`),
      ...tokenUrls.flatMap((url, at) => checkTokenUrl(url, `${path}.tokenUrls[${at}]`)),
    ];
  });
}

const checkAudience = (name: string, path: string): Problem[] =>
  isReservedAudience(name)
    ? [error(path, 'InvalidField', describeReservedAudience(name))]
    : checkExact(name, path);

function checkTokenUrl(url: string, path: string): Problem[] {
  const problems = checkUrl(url, path);
  // A rejected URL may contain a password, which must not be quoted.
  return errorsOf(problems).length > 0 ? problems : [...problems, ...checkExact(url, path)];
}

const checkExact = (value: string, path: string): Problem[] =>
  value.includes('*') || isTemplated(value)
    ? [
        error(
          path,
          'InvalidField',
          `is ${formatFieldValue(value)}; must be an exact value, without wildcards or placeholders`,
        ),
      ]
    : [];
