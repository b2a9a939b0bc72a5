/**
 * The one list of values that a run must not show (T5.5). It is stored with the run's variables, so the runner, the
 * worker and the server all read the same list.
 */
import { isObject, parseJson } from '../core/json.js';
import { listScalarTexts } from './json/values.js';
import type { Variable } from './operation/terms.js';

/** Shorter parts of a secret are often ordinary words. */
export const MIN_PART_LENGTH = 8;

/** The key of a `former` entry that is a field of a secret, but no credential. */
const PART = 'part';

/**
 * Returns the strings that withhold an output: sensitive values, the string literals in sensitive expressions, their
 * lines, and the credentials in them.
 */
export function collectSecretValues(variables: readonly Variable[]): string[] {
  const texts = variables
    .filter(({ sensitive, variableType, key }) => sensitive && !(variableType === 'former' && key === PART))
    .flatMap((variable) => {
      if (isGitAccess(variable)) return [variable.value];
      return listTexts(variable).flatMap((text) => {
        const structure = parseStructure(text);
        const passwords = [text, ...listScalarTexts(structure)].flatMap(listUrlPasswords);
        return [text, text.trim(), ...listLongLines([text, ...listCredentials(structure), ...passwords])];
      });
    });
  return [...new Set(texts)];
}

/** Returns the strings to mask in plan text, status, logs and comments: those above, and every field of a secret. */
export function collectMaskedTexts(variables: readonly Variable[]): string[] {
  const fields = variables
    .filter((variable) => variable.sensitive && !isGitAccess(variable))
    .flatMap(listTexts)
    .flatMap(listSecretParts);
  return [...new Set([...collectSecretValues(variables), ...fields])];
}

/** Its secrets have entries of their own, and its URL is none. */
const isGitAccess = ({ variableType, key }: Variable): boolean => variableType === 'git' && key === 'access';

const listTexts = ({ value, valueFormat }: Variable): string[] =>
  valueFormat === 'hcl' ? [value, ...extractStringLiterals(value)] : [value];

const listUrlPasswords = (text: string): string[] =>
  [...text.matchAll(/:\/\/[^\s/:@]*:([^\s/]+)@/g)].flatMap(([, password = '']) => [
    password,
    unescapeUrl(password),
  ]);

function unescapeUrl(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

/** Engines print a multi-line string line by line, and a string that contains JSON field by field. */
export const listSecretParts = (value: string): string[] =>
  listLongLines([value, ...listScalarTexts(parseStructure(value))]);

const parseStructure = (text: string): unknown => (/^\s*[[{]/.test(text) ? parseJson(text) : undefined);

const listLongLines = (texts: readonly string[]): string[] =>
  texts
    .flatMap((text) => [text, ...text.split('\n')])
    .map((text) => text.trim())
    .filter((text) => text.length >= MIN_PART_LENGTH);

const CREDENTIAL_KEY = /(secret|token|pass(word|wd|phrase)?|pwd|key|auth|credentials?)$/i;

/** A key file also names its project and its hosts, and the outputs that contain those must stay readable. */
export function listCredentials(value: unknown): string[] {
  if (Array.isArray(value)) return value.flatMap(listCredentials);
  if (!isObject(value)) return [];
  return Object.entries(value).flatMap(([key, inner]) => {
    if (!CREDENTIAL_KEY.test(key)) return listCredentials(inner);
    // A short `key` is usually the name of a tag.
    return key.toLowerCase() === 'key' ? listLongLines(listScalarTexts(inner)) : listScalarTexts(inner);
  });
}

/**
 * Within a sensitive object or list, which may be encoded as JSON, short values such as a port, and `shown` ones, count
 * only as credentials.
 */
export function listOutputSecrets(value: unknown, shown?: ReadonlySet<string>): string[] {
  const texts = listScalarTexts(value);
  const own =
    typeof value === 'object'
      ? [...listCredentials(value), ...listLongLines(texts).filter((text) => shown?.has(text) !== true)]
      : texts;
  const encoded = texts.map(parseStructure).filter((inner) => inner !== undefined);
  return [...new Set([...own, ...encoded.flatMap((inner) => listOutputSecrets(inner, shown))])];
}

/** Adds values to the list without passing them to the engine. */
export const toMaskedEntries = (
  variableType: 'remote' | 'file' | 'former',
  values: readonly string[],
): Variable[] =>
  [...new Set(values)].map((value) => ({
    key: '',
    value,
    variableType,
    valueFormat: 'string',
    sensitive: true,
  }));

export const toFormerParts = (values: readonly string[]): Variable[] =>
  toMaskedEntries('former', values).map((entry) => ({ ...entry, key: PART }));

const extractStringLiterals = (expression: string): string[] =>
  [...expression.matchAll(/"((?:[^"\\]|\\.)*)"/gs)].map(([, inner = '']) => unescapeHcl(inner));

export const unescapeHcl = (text: string): string =>
  text
    .replaceAll(/\\(?:u([0-9a-fA-F]{4})|(.))/gs, (_, hex: string | undefined, letter: string | undefined) =>
      hex === undefined ? (UNESCAPED[letter ?? ''] ?? letter ?? '') : String.fromCharCode(parseInt(hex, 16)),
    )
    .replaceAll(/([$%])\1\{/g, '$1{');

const UNESCAPED: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' };
