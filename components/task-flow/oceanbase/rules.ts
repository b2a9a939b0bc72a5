/** Helpers that build validation errors for a spec. */
import { failed, TaskError } from 'drover/operator';
import type { Violation } from 'drover/operator';

/** Returns no violations if the rule holds. */
export const violationUnless = (holds: boolean, path: string, message: string): Violation[] =>
  holds ? [] : [{ path, message }];

/** For ob-operator features that this operator does not support (F7.8). */
export const rejectUnsupported = (value: unknown, path: string): Violation[] =>
  value ? [{ path, reason: 'UnsupportedField', message: 'is not supported; remove it' }] : [];

export const requireDistinct = (values: readonly string[], path: (index: number) => string): Violation[] =>
  values.flatMap((value, index) =>
    violationUnless(
      values.indexOf(value) === index,
      path(index),
      `is "${value}", which is a duplicate; each value may be listed only once`,
    ),
  );

export const requireUnchanged = <Spec>(
  spec: Spec,
  old: Spec,
  fields: readonly (keyof Spec & string)[],
): Violation[] =>
  fields.flatMap((field) =>
    violationUnless(
      spec[field] === old[field],
      `spec.${field}`,
      `is "${String(spec[field])}"; it cannot be changed from "${String(old[field])}"`,
    ),
  );

/** Prefixes the message of a definite failure with a spec path. */
export const withSpecPath = <T>(path: string, work: Promise<T>): Promise<T> =>
  work.catch((error: unknown) => {
    throw error instanceof TaskError && error.kind === 'failed'
      ? failed(error.reason, `${path}: ${error.message}`)
      : error;
  });
