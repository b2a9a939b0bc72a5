/** Builds SQL text. This is the only module that quotes identifiers and values (F7.10). */

/** A piece of SQL in which everything is already quoted. */
export interface Sql {
  readonly text: string;
  /** The values in the text that no message may contain. */
  readonly secrets: readonly string[];
}

type Part = Sql | string | number | bigint;

const fragment = (text: string, secrets: readonly string[] = []): Sql => ({ text, secrets });

/** A quote is doubled rather than escaped, so that a value cannot end its literal in any `sql_mode`. */
const quoteString = (value: string): string =>
  `'${value.replaceAll('\\', '\\\\').replaceAll("'", "''").replaceAll('\0', '\\0')}'`;

function toFragment(part: Part): Sql {
  if (typeof part === 'object') return part;
  return fragment(typeof part === 'string' ? quoteString(part) : String(part));
}

/** A template tag that turns each interpolated string or number into a literal. */
export function sql(texts: TemplateStringsArray, ...parts: Part[]): Sql {
  const fragments = parts.map(toFragment);
  return fragment(
    texts.map((text, index) => text + (fragments[index]?.text ?? '')).join(''),
    fragments.flatMap(({ secrets }) => secrets),
  );
}

export const identifier = (name: string): Sql => fragment(`\`${name.replaceAll('`', '``')}\``);

/** A string literal that is a secret, or that contains the given secrets. */
export const secretLiteral = (value: string, secrets: readonly string[] = [value]): Sql =>
  fragment(quoteString(value), secrets);

/** Joins the parts that are not undefined. */
export function joinSql(parts: readonly (Part | undefined)[], separator: ', ' | ' ' = ', '): Sql {
  const fragments = parts.filter((part) => part !== undefined).map(toFragment);
  return fragment(
    fragments.map(({ text }) => text).join(separator),
    fragments.flatMap(({ secrets }) => secrets),
  );
}

/** `NAME = value`, or undefined if there is no value. */
export const sqlOption = (name: Sql, value: Part | undefined): Sql | undefined =>
  value === undefined ? undefined : sql`${name} = ${value}`;

/** Appends the key of an attempt as a comment, which links a row of the SQL audit to its task. */
export const withKeyComment = ({ text, secrets }: Sql, key: string): Sql =>
  fragment(`${text} /* key=${key.replaceAll(/[^\w/.-]/g, '_')} */`, secrets);

/** Removes the given secrets, and the credentials of any URI or log source, from text that the database sent. */
export const redactSecrets = (text: string, secrets: readonly string[] = []): string =>
  secrets
    .filter((secret) => secret !== '')
    .flatMap((secret) => [quoteString(secret).slice(1, -1), secret])
    .reduce((rest, secret) => rest.replaceAll(secret, '***'), text)
    .replaceAll(/\b(access_key|encrypt_key)=[^\s&,]*/gi, '$1=***')
    .replaceAll(/\b(password)=\S*/gi, '$1=***');
