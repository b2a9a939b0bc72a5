import { readSpec } from '../core/fields.js';
import type { Problem } from '../core/problem.js';
import type { Definition, Violation } from './definition.js';
import type { Resource } from './kind.js';

/** A violation as admission and conditions report it. */
export const problemOf = ({ path, message, reason = 'Invalid' }: Violation): Problem => ({
  severity: 'error',
  path,
  reason,
  message,
});

/** The spec of an object with its defaults, and what is wrong with it. Admission and the worker both go by this. */
export function checkedSpec(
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
  return { spec, problems: (admission?.validate?.(spec, object.metadata) ?? []).map(problemOf) };
}
