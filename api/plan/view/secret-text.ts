/** Hides what looks like a secret in text that a user wrote into a plan. Every view of a definition uses it. */
import { REDACTED, redactSecretFields, redactUrlPasswords } from '../../core/redact.js';
import { REDACTED_NAME } from '../template/secret-names.js';

const FLAG = /(?<![\w-])(--?[\w-]{1,64})(=| +)(?!-)("[^"]*"|'[^']*'|\S+)/g;

const isSecretFlag = (word: unknown): boolean =>
  typeof word === 'string' && /^--?[\w-]+$/.test(word) && REDACTED_NAME.test(word.replace(/^-+/, ''));

/** The value of another flag may be a whole command, as with `sh -c`. */
const hideSecretFlags = (text: string): string =>
  text.replaceAll(
    FLAG,
    (_, flag: string, separator: string, value: string) =>
      flag +
      separator +
      (isSecretFlag(flag) ? REDACTED : /^["']/.test(value) ? hideSecretFlags(value) : value),
  );

/** An environment variable or a header. A header's value may start with its scheme. */
const ASSIGNMENT = /(?<![\w.-])([\w-]{1,64})(=|: +(?:(?:Bearer|Basic) +)?)("[^"]*"|'[^']*'|[^\s"'&;]+)?/gi;

const hideAssignments = (text: string): string =>
  text.replaceAll(ASSIGNMENT, (all, name: string, separator: string, value: string | undefined) => {
    if (value === undefined) return all;
    const isSecret = (REDACTED_NAME.test(name) || /^authorization$/i.test(name)) && !/^["']?\{\{/.test(value);
    return name + separator + (isSecret ? REDACTED : /^["']/.test(value) ? hideAssignments(value) : value);
  });

export const hideSecretText = (text: string): string =>
  hideAssignments(hideSecretFlags(redactUrlPasswords(redactSecretFields(text, REDACTED_NAME))));

/** Hides each argument that follows a flag such as `--password`. */
export const hideSecretArguments = (words: readonly unknown[]): unknown[] =>
  words.map((word, index) =>
    isSecretFlag(words[index - 1]) && !String(word).startsWith('-') ? REDACTED : word,
  );

export function showValue(name: string, value: unknown): string {
  if (REDACTED_NAME.test(name)) return REDACTED;
  return hideSecretText(typeof value === 'string' ? value : JSON.stringify(value));
}

/** Hides the secrets among named values, such as parameters. The others keep their types. */
export const hideSecretValues = <T>(values: Record<string, T>): Record<string, T | string> =>
  Object.fromEntries(
    Object.entries(values).map(([name, value]) => [
      name,
      typeof value === 'string' || REDACTED_NAME.test(name) ? showValue(name, value) : value,
    ]),
  );
