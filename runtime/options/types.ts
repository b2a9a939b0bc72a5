/** Value types for options. */
import type { ValueType } from './option.js';

/**
 * Defines a value type.
 *
 * @param form describes the expected format, for example `a duration such as 30s`
 * @param read returns undefined for invalid input
 */
export const valueType = <T>(
  placeholder: string,
  form: string,
  read: (text: string) => T | undefined,
): ValueType<T> => ({
  placeholder,
  read(text) {
    const value = read(text);
    return value === undefined ? { problem: `expected ${form}` } : { value };
  },
});

/** Any string. */
export const text: ValueType<string> = { placeholder: 'text', read: (value) => ({ value }) };

/** A string that matches a pattern. */
export const matching = (placeholder: string, form: string, pattern: RegExp): ValueType<string> =>
  valueType(placeholder, form, (value) => (pattern.test(value) ? value : undefined));

/** A file or directory. An empty path is an error, because it would silently disable a feature such as encryption. */
export const path: ValueType<string> = {
  ...valueType('path', 'a path; omit the option if there is none', (value) =>
    value === '' ? undefined : value,
  ),
  onEmpty: 'read',
};

/** A path that the first release allowed to be empty, and for which the default is safe. */
export const pathOrEmpty: ValueType<string | undefined> = {
  ...path,
  read: (value) => (value === '' ? { value: undefined, warning: 'ignored because it is empty' } : { value }),
};

/** An integer within a range. */
export const count = ({ min = 1, max }: { min?: number; max?: number } = {}): ValueType<number> =>
  valueType(
    'number',
    max === undefined ? `an integer of at least ${min}` : `an integer from ${min} to ${max}`,
    (value) => {
      const number = Number(value.trim() === '' ? NaN : value);
      const isInRange = Number.isInteger(number) && number >= min && (max === undefined || number <= max);
      return isInRange ? number : undefined;
    },
  );

/** A port to listen on. 0 selects any free port. */
export const port: ValueType<number> = { ...count({ min: 0, max: 65_535 }), placeholder: 'port' };

/** An address to listen on. */
export const host: ValueType<string> = { ...text, placeholder: 'address' };

const SWITCH = new Map(Object.entries({ true: true, '1': true, false: false, '0': false }));

/** A boolean. */
export const onOff: ValueType<boolean> = {
  ...valueType('true|false', 'true or false', (value) => SWITCH.get(value)),
  isSwitch: true,
};

/** One of a fixed set of strings. */
export const oneOf = <const W extends string>(...words: readonly W[]): ValueType<W> =>
  valueType(words.join('|'), `one of ${words.join(', ')}`, (value) => words.find((word) => word === value));

/** A comma-separated list. An empty string is an empty list. */
export const listOf = <T>(item: ValueType<T>): ValueType<T[]> => ({
  placeholder: `${item.placeholder},…`,
  onEmpty: 'read',
  read(list) {
    const values: T[] = [];
    for (const part of list.split(',').map((each) => each.trim())) {
      if (part === '') continue;
      const parsed = item.read(part);
      if ('problem' in parsed) return { problem: `${JSON.stringify(part)}: ${parsed.problem}` };
      values.push(parsed.value);
    }
    return { value: values };
  },
});

export const proxyUrl: ValueType<URL> = valueType(
  'url',
  'an http:// URL such as http://proxy.example:3128',
  (value) => (URL.canParse(value) && value.startsWith('http://') ? new URL(value) : undefined),
);
