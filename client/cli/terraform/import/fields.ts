/** Reads the fields of a response object and tolerates values of any type. */

export type Fields = Readonly<Record<string, unknown>>;

export const textOf = (fields: Fields, ...names: string[]): string | undefined => {
  const value = names.map((name) => fields[name]).find((each) => each !== undefined && each !== null);
  if (typeof value === 'number') return String(value);
  return typeof value === 'string' && value !== '' ? value : undefined;
};

export const numberOf = (fields: Fields, name: string): number | undefined =>
  typeof fields[name] === 'number' ? fields[name] : undefined;

export const flagOf = (fields: Fields, name: string): boolean | undefined =>
  typeof fields[name] === 'boolean' ? fields[name] : undefined;

/** Accepts a list or a comma-separated string, which the source platform uses for some columns. */
export const wordsOf = (fields: Fields, name: string): string[] => {
  const value = fields[name];
  const words = Array.isArray(value)
    ? (value as unknown[])
    : typeof value === 'string'
      ? value.split(',')
      : [];
  return words.flatMap((word) => (typeof word === 'string' && word.trim() !== '' ? [word.trim()] : []));
};

/** Converts text to a valid Kubernetes name. */
export const nameFrom = (text: string): string =>
  text
    .toLowerCase()
    .replaceAll(/[^a-z0-9.-]+/g, '-')
    .replaceAll(/^[^a-z0-9]+|[^a-z0-9]+$/g, '')
    .slice(0, 200) || 'unnamed';

export const known = (fields: Record<string, unknown>): Record<string, unknown> =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined));
