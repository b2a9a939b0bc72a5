import { rejectSyntax, tokenize } from './tokenizer.js';
import type { Token } from './tokenizer.js';

/** Reads the tokens of one statement from left to right. An unexpected token is a syntax error. */
export class SqlReader {
  /** The idempotency key from a `key=` comment. */
  readonly key: string | undefined;
  readonly #sql: string;
  readonly #tokens: Token[];
  readonly #secrets: Token[] = [];
  #position = 0;

  constructor(sql: string) {
    const tokens = tokenize(sql);
    const comment = tokens.findLast(({ kind }) => kind === 'comment')?.value ?? '';
    this.key = /^\/\* key=(.*) \*\/$/s.exec(comment)?.[1];
    this.#sql = sql;
    this.#tokens = tokens.filter(({ kind }) => kind !== 'comment');
  }

  /** Consumes a space-separated phrase of keywords and symbols if all of it comes next. */
  accept(phrase: string): boolean {
    const words = phrase.split(' ');
    const matches = words.every((word, index) => {
      const token = this.#tokens[this.#position + index];
      return (token?.kind === 'word' || token?.kind === 'symbol') && token.value.toUpperCase() === word;
    });
    if (matches) this.#position += words.length;
    return matches;
  }

  /** Consumes the first of the phrases that comes next. */
  expect<T extends string>(...phrases: T[]): T {
    return phrases.find((phrase) => this.accept(phrase)) ?? this.fail();
  }

  /** Consumes `<keyword> [=]`. */
  acceptOption(keyword: string): boolean {
    return this.accept(`${keyword} =`) || this.accept(keyword);
  }

  isNext(kind: Token['kind']): boolean {
    return this.#tokens[this.#position]?.kind === kind;
  }

  identifier(): string {
    return this.#take('word', 'identifier').value;
  }

  /** Reads a name where OceanBase accepts a string as well as an identifier. */
  name(): string {
    return this.#take('word', 'identifier', 'string').value;
  }

  string(): string {
    return this.#take('string').value;
  }

  /** Reads a string that `redacted` hides. */
  secret(): string {
    const token = this.#take('string');
    this.#secrets.push(token);
    return token.value;
  }

  integer(): bigint {
    const { value, start } = this.#take('number');
    return /^\d+$/.test(value) ? BigInt(value) : rejectSyntax(this.#sql, start);
  }

  /** Reads a string, a number or a boolean as text. */
  literal(): string {
    return ['TRUE', 'FALSE'].find((word) => this.accept(word)) ?? this.#take('string', 'number').value;
  }

  list<T>(readItem: () => T, separator = ','): T[] {
    const items = [readItem()];
    while (this.accept(separator)) items.push(readItem());
    return items;
  }

  /** Reads `('a', 'b')`. */
  stringList(): string[] {
    this.expect('(');
    const items = this.list(() => this.string());
    this.expect(')');
    return items;
  }

  /** Reads and merges `<keyword> [=] <value>` options, which come in any order and with optional commas. */
  options<T>(readers: Record<string, () => Partial<T>>): Partial<T> {
    const options: Partial<T> = {};
    for (let afterComma = false; ; afterComma = this.accept(',')) {
      const read = Object.entries(readers).find(([keyword]) => this.acceptOption(keyword))?.[1];
      if (read === undefined) return afterComma ? this.fail() : options;
      Object.assign(options, read());
    }
  }

  expectEnd(): void {
    this.accept(';');
    if (this.#position < this.#tokens.length) this.fail();
  }

  /** The statement without its secrets and its trailing comment. */
  redacted(): string {
    return this.#secrets.reduceRight(
      (sql, { start, end }) => `${sql.slice(0, start)}'***'${sql.slice(end)}`,
      this.#sql.slice(0, this.#tokens.at(-1)?.end),
    );
  }

  fail(): never {
    return rejectSyntax(this.#sql, this.#tokens[this.#position]?.start ?? this.#sql.length);
  }

  #take(...kinds: Token['kind'][]): Token {
    const token = this.#tokens[this.#position];
    if (token === undefined || !kinds.includes(token.kind)) this.fail();
    this.#position += 1;
    return token;
  }
}
