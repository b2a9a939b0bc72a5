import { readSpec } from '../core/schemas/fields.js';
import type { Problem } from '../core/problem.js';
import type { Definition, Violation } from './definition.js';
import type { Resource } from './kind.js';

/** Converts a violation to the form that admission responses and conditions use. */
export const violationToProblem = ({ path, message, reason = 'Invalid' }: Violation): Problem => ({
  severity: 'error',
  path,
  reason,
  message,
});

/**
 * Returns an object's spec with defaults applied, and its validation errors. Both admission and the worker use this.
 */
export function parseFlowSpec(
  { kind, admission }: Definition,
  object: Resource & { spec?: unknown },
): { spec: unknown; problems: Problem[] } {
  const read = readSpec(kind.spec, object, kind.kind);
  if (!read.ok)
    return {
      spec: object.spec,
      problems: read.problems.map((problem) => ({ ...problem, reason: 'Invalid' })),
    };
  const spec = admission?.defaults?.(read.value, object.metadata) ?? read.value;
  return { spec, problems: (admission?.validate?.(spec, object.metadata) ?? []).map(violationToProblem) };
}
