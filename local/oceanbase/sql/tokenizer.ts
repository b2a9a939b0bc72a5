import { reject } from '../errors.js';

export interface Token {
  kind: 'comment' | 'string' | 'identifier' | 'number' | 'word' | 'symbol';
  /** The text without quotes and escapes. */
  value: string;
  start: number;
  end: number;
}

const PATTERNS: [Token['kind'] | 'space', RegExp][] = [
  ['space', /\s+/y],
  ['comment', /\/\*.*?\*\/|(?:-- |#)[^\n]*/sy],
  ['string', /'(?:[^'\\]|\\.|'')*'|"(?:[^"\\]|\\.|"")*"/sy],
  ['identifier', /`(?:[^`]|``)+`/y],
  ['number', /-?\d+(?:\.\d+)?(?![\w$])/y],
  ['word', /[\w$\u0080-\uffff]+/y],
  ['symbol', /[(),.;=*@]/y],
];

/** MySQL keeps the backslash before `%` and `_`, and drops it before any character that is not listed. */
const ESCAPES: Record<string, string> = {
  0: '\0',
  b: '\b',
  n: '\n',
  r: '\r',
  t: '\t',
  Z: '\x1a',
  '%': '\\%',
  _: '\\_',
};

/** Like the real message, this one quotes the statement, so a client must not assume that it is free of secrets. */
export const rejectSyntax = (sql: string, position: number): never =>
  reject(
    'SyntaxError',
    `You have an error in your SQL syntax near '${sql.slice(position, position + 80)}' at line 1`,
  );

function unquote(kind: Token['kind'], text: string): string {
  if (kind === 'identifier') return text.slice(1, -1).replaceAll('``', '`');
  if (kind !== 'string') return text;
  const quote = text.charAt(0);
  return text
    .slice(1, -1)
    .replace(new RegExp(`\\\\(.)|${quote}${quote}`, 'gs'), (_, escaped?: string) =>
      escaped === undefined ? quote : (ESCAPES[escaped] ?? escaped),
    );
}

function matchAt(sql: string, position: number): [Token['kind'] | 'space', string] {
  for (const [kind, pattern] of PATTERNS) {
    pattern.lastIndex = position;
    const match = pattern.exec(sql);
    if (match !== null) return [kind, match[0]];
  }
  return rejectSyntax(sql, position);
}

export function tokenize(sql: string): Token[] {
  const tokens: Token[] = [];
  for (let start = 0; start < sql.length;) {
    const [kind, text] = matchAt(sql, start);
    const end = start + text.length;
    if (kind !== 'space') tokens.push({ kind, value: unquote(kind, text), start, end });
    start = end;
  }
  return tokens;
}
