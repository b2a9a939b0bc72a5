import { findPlaceholders } from '../template/placeholders.js';
import type { Problem } from '../../core/problem.js';
import { error, formatFieldValue, warning } from '../../core/schemas/fields.js';
import { isTemplated } from './sample.js';

const LABEL = /^[a-z0-9]([a-z0-9-]*[a-z0-9])?$/;
const SUBDOMAIN = /^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$/;
/** Names that placeholders can refer to. */
const REFERABLE = /^[A-Za-z0-9_][A-Za-z0-9_-]*$/;

/** Whether a string is a DNS-1123 label, ignoring its length. */
export const isLabel = (text: string): boolean => LABEL.test(text);

export const MAX_NAME_LENGTH = { label: 63, subdomain: 253 } as const;

/**
 * Validates a Kubernetes object name: a DNS-1123 subdomain of at most 253 characters or, for a namespace, a label of at
 * most 63. A name with placeholders is validated after rendering, but its literal part must already fit.
 */
export function checkName(name: string | undefined, path: string, form: 'label' | 'subdomain'): Problem[] {
  if (name === undefined || name === '') return [];
  const max = MAX_NAME_LENGTH[form];
  if (isTemplated(name)) {
    const fixed = fixedLength(name);
    return fixed <= max ? [] : [error(path, 'InvalidName', tooLong(name, fixed, max))];
  }
  if (name.length <= max && (form === 'label' ? LABEL : SUBDOMAIN).test(name)) return [];
  const dots = form === 'label' ? '' : ' and "."';
  return [
    error(
      path,
      'InvalidName',
      `is ${formatFieldValue(name)}; a name has at most ${max} lowercase letters, digits, "-"${dots} and must start and end with a letter or digit`,
    ),
  ];
}

/** The message for a name that is too long regardless of its placeholders' values. */
const tooLong = (name: string, fixed: number, max: number): string =>
  `is ${formatFieldValue(name)}; it has ${fixed} characters excluding placeholders, but the limit is ${max}: shorten it`;

/** The number of characters outside placeholders. */
function fixedLength(text: string): number {
  return findPlaceholders(text).placeholders.reduce(
    (length, { start, end }) => length - (end - start),
    text.length,
  );
}

/** Reports `DuplicateName` at each repeated occurrence of a name in a list. */
export function checkUnique(items: readonly { name: string }[], path: string, what: string): Problem[] {
  const first = new Map<string, number>();
  return items.flatMap(({ name }, index) => {
    const earlier = first.get(name);
    if (earlier === undefined) {
      first.set(name, index);
      return [];
    }
    const message = `${what} "${name}" is already defined at ${path}[${earlier}]; names must be unique`;
    return [error(`${path}[${index}].name`, 'DuplicateName', message)];
  });
}

/** Warns about names that no placeholder can refer to. */
export function checkReferable(items: readonly { name: string }[], path: string, what: string): Problem[] {
  return items.flatMap(({ name }, index) =>
    REFERABLE.test(name)
      ? []
      : [
          warning(
            `${path}[${index}].name`,
            'SuspectName',
            `${what} ${formatFieldValue(name)} cannot be used in placeholders, which allow only letters, digits, "_" and "-"`,
          ),
        ],
  );
}
