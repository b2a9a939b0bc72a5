/** Reads the fields of a response object and tolerates values of any type. */

export type ResponseFields = Readonly<Record<string, unknown>>;

export const readTextField = (fields: ResponseFields, ...names: string[]): string | undefined => {
  const value = names.map((name) => fields[name]).find((each) => each !== undefined && each !== null);
  if (typeof value === 'number') return String(value);
  return typeof value === 'string' && value !== '' ? value : undefined;
};

export const readNumberField = (fields: ResponseFields, name: string): number | undefined =>
  typeof fields[name] === 'number' ? fields[name] : undefined;

export const readBooleanField = (fields: ResponseFields, name: string): boolean | undefined =>
  typeof fields[name] === 'boolean' ? fields[name] : undefined;

/** Accepts a list or a comma-separated string, which the source platform uses for some columns. */
export const readListField = (fields: ResponseFields, name: string): string[] => {
  const value = fields[name];
  const words = Array.isArray(value)
    ? (value as unknown[])
    : typeof value === 'string'
      ? value.split(',')
      : [];
  return words.flatMap((word) => (typeof word === 'string' && word.trim() !== '' ? [word.trim()] : []));
};

/** Converts text to a valid Kubernetes name. */
export const toKubernetesName = (text: string): string =>
  text
    .toLowerCase()
    .replaceAll(/[^a-z0-9.-]+/g, '-')
    .replaceAll(/^[^a-z0-9]+|[^a-z0-9]+$/g, '')
    .slice(0, 200) || 'unnamed';

export const omitUndefinedFields = (fields: Record<string, unknown>): Record<string, unknown> =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined));
