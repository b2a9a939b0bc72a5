/** Helpers that build the validation errors of a spec, and its rules for edits. */
import type { AdmissionContext, ResourceType, Violation } from 'drover/operator';
import { warnUnless, type Warning } from './warnings.js';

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

/** For `edits`. */
export const sameRule = <const Rule>(rule: Rule, ...paths: string[]): Record<string, Rule> =>
  Object.fromEntries(paths.map((path) => [path, rule]));

export const UNUSED_FIELD = { rule: 'atCreation', advice: 'the operator never uses it' } as const;

export const requireRoleName = (role: string, path: string): Violation[] =>
  violationUnless(/^(primary|standby)$/i.test(role), path, `is "${role}"; allowed: PRIMARY, STANDBY`);

/** A missing object draws only a warning, because a folder of manifests can be applied in any order. */
export const warnIfMissing = async (
  { get }: Pick<AdmissionContext, 'get'>,
  type: ResourceType,
  path: string,
  name: string | undefined,
): Promise<Warning[]> =>
  warnUnless(
    'ObjectMissing',
    !name || (await get(type, name)) !== undefined,
    path,
    `is "${name}", but this namespace has no such ${type.kind}; nothing happens until it is created`,
  );
