import { readSpec } from './fields.js';
import type { KindDescriptor } from '../kind-descriptor.js';
import type { Problem } from '../problem.js';

/**
 * Validates the spec of an untyped object against its kind's schema. The reasons are `InvalidField` and `TooComplex`.
 */
export function validateSpecSchema({ kind, spec }: KindDescriptor, object: unknown): Problem[] {
  const read = readSpec(spec, object, kind);
  return read.ok ? [] : read.problems;
}
