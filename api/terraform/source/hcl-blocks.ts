/**
 * Finds the blocks inside the top-level `terraform` blocks of an HCL file. Like the engines, the scanner skips
 * comments, strings and heredocs, so their content is never mistaken for a block. Syntax errors are left for the engine
 * to reject.
 */

export interface FoundBlock {
  type: string;
  /** One-based. */
  line: number;
}

const MAX_DEPTH = 500;

/**
 * Returns the blocks directly inside `terraform { … }`.
 *
 * @returns undefined if brackets are nested more than 500 deep, because the rest of the file is then not scanned
 */
export function findTerraformBlocks(text: string): FoundBlock[] | undefined {
  return new BlockScanner(text).find();
}

/** Returns the `required_version` of each `terraform` block. */
export function findRequiredVersions(text: string): string[] {
  return scan(text).requiredVersions;
}

/** Returns the name of each `variable` block. */
export function findVariableNames(text: string): string[] {
  return scan(text).variableNames;
}

/** Returns the name of each `variable` block that has `sensitive = true`. */
export function findSensitiveVariables(text: string): string[] {
  return scan(text).sensitiveVariables;
}

/** A string in the value of a top-level attribute, as a var-file has them. */
export interface AttributeString {
  attribute: string;
  /** The nearest key before the string, which is the attribute itself unless its value is an object. */
  key: string;
  /** Without its quotes or markers, and with its escapes. */
  written: string;
  isHeredoc: boolean;
}

export function findAttributeStrings(text: string): AttributeString[] {
  return scan(text).attributeStrings;
}

export interface DataBlock {
  /** `type.name`. */
  address: string;
  body: string;
}

export function findDataBlocks(text: string): DataBlock[] {
  return scan(text).dataBlocks;
}

/** Returns the `resource` and `module` blocks, with the addresses that a target has for them. */
export function findTargetableBlocks(text: string): DataBlock[] {
  return scan(text).targetableBlocks;
}

function scan(text: string): BlockScanner {
  const scanner = new BlockScanner(text);
  scanner.find();
  return scanner;
}

class BlockScanner {
  readonly targetableBlocks: DataBlock[] = [];
  readonly dataBlocks: DataBlock[] = [];
  readonly requiredVersions: string[] = [];
  readonly variableNames: string[] = [];
  readonly sensitiveVariables: string[] = [];
  readonly attributeStrings: AttributeString[] = [];
  #attribute = '';
  #key = '';
  readonly #keyEnd = /[ \t]*[=:]/y;
  readonly #text: string;
  #at: number;
  readonly #identifier = /[\p{ID_Start}_][\p{ID_Continue}-]*/uy;
  readonly #opening = /<<-?([\p{ID_Start}_][\p{ID_Continue}-]*)\r?\n/uy;
  readonly #found: FoundBlock[] = [];
  #depth = 0;
  #isTooDeep = false;

  constructor(text: string) {
    this.#text = text;
    this.#at = text.startsWith('\uFEFF') ? 1 : 0;
  }

  find(): FoundBlock[] | undefined {
    this.#body(undefined);
    return this.#isTooDeep ? undefined : this.#found;
  }

  /** Scans the content of a bracket, up to the closing bracket. */
  #inner(inside: string | undefined): void {
    this.#depth += 1;
    if (this.#depth > MAX_DEPTH) {
      this.#isTooDeep = true;
      this.#at = this.#text.length;
    }
    this.#body(inside);
    this.#depth -= 1;
  }

  /** Scans a body up to its closing bracket. `inside` is the type of the top-level block that the body belongs to. */
  #body(inside: string | undefined): void {
    let header: string[] = [];
    let start = 0;
    while (this.#at < this.#text.length) {
      const position = this.#at;
      const character = this.#text[position]!;
      if (character === ' ' || character === '\t' || character === '\r') {
        this.#at += 1;
      } else if (character === '\n') {
        header = [];
        this.#at += 1;
      } else if ((character === '#' || character === '/') && this.#comment()) {
        // A line comment also ends the header before it.
        if (this.#text[this.#at - 1] === '\n') header = [];
      } else if (character === '"') {
        this.#quoted();
        const quoted = this.#text.slice(position + 1, this.#at - 1);
        if (!this.#noteKey(quoted)) this.#noteString(quoted, false);
        if (inside === 'terraform' && header.join('') === 'required_version=')
          this.requiredVersions.push(quoted);
        header.push(`"${quoted}`);
      } else if (character === '<' && this.#heredoc()) {
        this.#noteString(this.#text.slice(position, this.#at).split('\n').slice(1, -1).join('\n'), true);
        header = [];
      } else if (character === '{' || character === '[' || character === '(') {
        this.#at += 1;
        const type = character === '{' && isHeader(header) ? header[0] : undefined;
        if (type !== undefined && inside === 'terraform') this.#found.push({ type, line: this.#line(start) });
        if (type !== undefined && this.#depth === 0) this.#topLevelBlock(header);
        else this.#inner(undefined);
        header = [];
      } else if (character === '}' || character === ']' || character === ')') {
        this.#at += 1;
        // An unmatched closing bracket is a syntax error, but scanning continues.
        if (this.#depth > 0) return;
      } else {
        if (header.length === 0) start = this.#at;
        const word = this.#word();
        if (word !== undefined) this.#noteKey(word);
        header.push(word ?? character);
      }
    }
  }

  /** Returns whether the token that has just been scanned is a key. */
  #noteKey(token: string): boolean {
    this.#keyEnd.lastIndex = this.#at;
    if (!this.#keyEnd.test(this.#text)) return false;
    this.#key = token;
    if (this.#depth === 0) this.#attribute = token;
    return true;
  }

  #noteString(written: string, isHeredoc: boolean): void {
    if (this.#attribute !== '')
      this.attributeStrings.push({ attribute: this.#attribute, key: this.#key, written, isHeredoc });
  }

  #topLevelBlock([type, ...written]: readonly string[]): void {
    const [labels, start] = [written.map((label) => label.replace(/^"/, '')), this.#at];
    this.#inner(type);
    if (type === 'variable') this.variableNames.push(labels[0] ?? '');
    if (type === 'variable' && /(^|\n)\s*sensitive\s*=\s*"?true\b/.test(this.#text.slice(start, this.#at)))
      this.sensitiveVariables.push(labels[0] ?? '');
    if (type === 'resource' || type === 'module')
      this.targetableBlocks.push({
        address: (type === 'module' ? [type, ...labels] : labels).join('.'),
        body: this.#text.slice(start, this.#at),
      });
    if (type === 'data')
      this.dataBlocks.push({ address: labels.join('.'), body: this.#text.slice(start, this.#at) });
  }

  #word(): string | undefined {
    this.#identifier.lastIndex = this.#at;
    const [word] = this.#identifier.exec(this.#text) ?? [];
    this.#at += word?.length ?? 1;
    return word;
  }

  #comment(): boolean {
    const rest = this.#text.slice(this.#at, this.#at + 2);
    if (rest === '/*') this.#skipPast('*/');
    else if (rest === '//' || rest.startsWith('#')) this.#skipPast('\n');
    else return false;
    return true;
  }

  #skipPast(mark: string): void {
    const end = this.#text.indexOf(mark, this.#at + (mark === '*/' ? 2 : 0));
    this.#at = end < 0 ? this.#text.length : end + mark.length;
  }

  /** Skips from an opening quote past its closing quote. */
  #quoted(): void {
    this.#at += 1;
    while (this.#at < this.#text.length) {
      const character = this.#text[this.#at]!;
      // A quoted string cannot span lines. If it does, that is a syntax error.
      if (character === '\n') return;
      if (character === '\\') this.#at += 2;
      else if (!this.#template()) {
        this.#at += 1;
        if (character === '"') return;
      }
    }
  }

  /** A `${ }` or `%{ }` template may contain its own strings and brackets. */
  #template(): boolean {
    const character = this.#text[this.#at];
    if (character !== '$' && character !== '%') return false;
    if (this.#text.startsWith(`${character}${character}{`, this.#at)) {
      this.#at += 3;
      return true;
    }
    if (this.#text[this.#at + 1] !== '{') return false;
    this.#at += 2;
    this.#inner(undefined);
    return true;
  }

  #heredoc(): boolean {
    this.#opening.lastIndex = this.#at;
    const [opening, marker] = this.#opening.exec(this.#text) ?? [];
    if (opening === undefined) return false;
    this.#at += opening.length;
    let isLineStart = true;
    while (this.#at < this.#text.length) {
      if (isLineStart) {
        const end = this.#text.indexOf('\n', this.#at);
        const line = this.#text.slice(this.#at, end < 0 ? undefined : end);
        if (line.trim() === marker) {
          this.#at += line.length;
          return true;
        }
      }
      isLineStart = this.#text[this.#at] === '\n';
      if (!this.#template()) this.#at += 1;
    }
    return true;
  }

  #line(offset: number): number {
    return this.#text.slice(0, offset).split('\n').length;
  }
}

/** Whether the tokens can be a block header: a type and labels, and no part of an attribute. */
const isHeader = (words: readonly string[]): boolean =>
  words.length > 0 &&
  /^[\p{ID_Start}_]/u.test(words[0]!) &&
  words.every((word) => /^["\p{ID_Start}_]/u.test(word));
