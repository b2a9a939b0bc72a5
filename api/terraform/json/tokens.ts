/**
 * A streaming JSON tokenizer. It validates the whole document, but buffers only the current scalar or key, and only if
 * the listener wants it.
 */

/** Receives the parts of a document in order. Positions are byte offsets from the start of the document. */
export interface JsonListener {
  /**
   * Called when an array, object or scalar starts.
   *
   * @returns for a scalar, whether to pass its text to `valueEnds`
   */
  valueBegins(kind: 'list' | 'object' | 'scalar', start: number): boolean;
  /** Called when an array, object or scalar ends. `text` is the JSON of a requested scalar. */
  valueEnds(end: number, text: string | undefined): void;
  /** Whether to report the keys of the innermost object. */
  wantsKeys(): boolean;
  key(key: string): void;
}

/** Reads a document chunk by chunk. The caller may reuse a chunk's buffer after the call. */
export interface JsonReader {
  /** Returns false once the input is known to be invalid JSON. The rest need not be read. */
  push(chunk: Uint8Array): boolean;
  /**
   * Signals the end of the input.
   *
   * @returns why the document is invalid or incomplete, or undefined
   */
  end(): string | undefined;
}

/** More deeply nested documents are rejected. */
const MAX_DEPTH = 1000;
/** The longest scalar or key that is buffered, in bytes. */
const MAX_BUFFERED_BYTES = 1024 ** 2;

type Expects = 'value' | 'valueOrEnd' | 'key' | 'keyOrEnd' | 'colon' | 'commaOrEnd' | 'nothing';
type Reading = 'between' | 'string' | 'number' | 'literal';
/** States in the grammar of a number. */
type NumberState = 'sign' | 'zero' | 'whole' | 'point' | 'fraction' | 'e' | 'eSign' | 'exponent';

const byteOf = (character: string): number => character.charCodeAt(0);
const QUOTE = byteOf('"');
const BACKSLASH = byteOf('\\');
const LETTER_U = byteOf('u');
const SPACES = new Set([...' \n\r\t'].map(byteOf));
const ESCAPES = new Set([...'"\\/bfnrtu'].map(byteOf));
const LITERALS = new Map(['true', 'false', 'null'].map((word) => [byteOf(word), word]));
const MAY_END_NUMBER: ReadonlySet<NumberState> = new Set(['zero', 'whole', 'fraction', 'exponent']);

/** Creates a reader for a single document. */
export function createJsonReader(listener: JsonListener): JsonReader {
  return new Reader(listener);
}

class Reader implements JsonReader {
  readonly #listener: JsonListener;
  /** For each open container, starting at the root, whether it is an array. */
  readonly #isList: boolean[] = [];
  #expects: Expects = 'value';
  #reading: Reading = 'between';
  #isKey = false;
  /** The characters that remain in the current string escape, including its letter. */
  #escape = 0;
  #place: NumberState = 'sign';
  #literal = '';
  /** The number of bytes before the current chunk. */
  #base = 0;
  /** Parts of the current scalar or key from earlier chunks. Undefined if the listener does not want it. */
  #parts: Uint8Array[] | undefined;
  /** The offset in the current chunk at which that scalar or key continues. */
  #from = 0;
  #problem: string | undefined;

  constructor(listener: JsonListener) {
    this.#listener = listener;
  }

  push(chunk: Uint8Array): boolean {
    let at = 0;
    this.#from = 0;
    while (at < chunk.length && this.#problem === undefined) {
      switch (this.#reading) {
        case 'between':
          at = this.#structure(chunk, at);
          break;
        case 'string':
          at = this.#string(chunk, at);
          break;
        case 'number':
          at = this.#number(chunk, at);
          break;
        case 'literal':
          at = this.#word(chunk, at);
          break;
      }
    }
    if (this.#reading !== 'between') this.#keep(chunk, chunk.length);
    this.#base += chunk.length;
    return this.#problem === undefined;
  }

  end(): string | undefined {
    if (this.#problem !== undefined) return this.#problem;
    // A top-level number is terminated by the end of the input.
    if (this.#reading === 'number' && MAY_END_NUMBER.has(this.#place) && this.#isList.length === 0) {
      this.#from = 0;
      this.#scalarEnds(new Uint8Array(), 0);
    }
    if (this.#base === 0) return 'it is empty';
    const isWhole = this.#expects === 'nothing' && this.#reading === 'between';
    return this.#problem ?? (isWhole ? undefined : `it is truncated after ${this.#base} bytes`);
  }

  #fail(what: string, at: number): number {
    this.#problem ??= `${what} at byte ${this.#base + at}`;
    return at + 1;
  }

  #structure(chunk: Uint8Array, at: number): number {
    const byte = chunk[at]!;
    if (SPACES.has(byte)) return at + 1;
    const character = String.fromCharCode(byte);
    switch (this.#expects) {
      case 'valueOrEnd':
        if (character === ']') return this.#close(at, true);
        return this.#value(character, chunk, at);
      case 'value':
        return this.#value(character, chunk, at);
      case 'keyOrEnd':
        if (character === '}') return this.#close(at, false);
        return this.#keyBegins(character, at);
      case 'key':
        return this.#keyBegins(character, at);
      case 'colon':
        this.#expects = 'value';
        return character === ':' ? at + 1 : this.#fail('expected a colon', at);
      case 'commaOrEnd': {
        const isList = this.#isList.at(-1) === true;
        if (character === (isList ? ']' : '}')) return this.#close(at, isList);
        this.#expects = isList ? 'value' : 'key';
        return character === ',' ? at + 1 : this.#fail('expected a comma', at);
      }
      case 'nothing':
        return this.#fail('unexpected data after the end', at);
    }
  }

  #value(character: string, chunk: Uint8Array, at: number): number {
    const start = this.#base + at;
    if (character === '{' || character === '[') {
      const isList = character === '[';
      if (this.#isList.length >= MAX_DEPTH)
        return this.#fail(`it is nested more than ${MAX_DEPTH} levels deep`, at);
      this.#listener.valueBegins(isList ? 'list' : 'object', start);
      this.#isList.push(isList);
      this.#expects = isList ? 'valueOrEnd' : 'keyOrEnd';
      return at + 1;
    }
    this.#isKey = false;
    this.#parts = this.#listener.valueBegins('scalar', start) ? [] : undefined;
    this.#from = at;
    if (character === '"') {
      this.#reading = 'string';
      return at + 1;
    }
    const byte = chunk[at]!;
    const literal = LITERALS.get(byte);
    if (literal !== undefined) {
      this.#reading = 'literal';
      this.#literal = literal;
      return at;
    }
    const place = firstNumberState(byte);
    if (place === undefined) return this.#fail('expected a value', at);
    this.#reading = 'number';
    this.#place = place;
    return at + 1;
  }

  #keyBegins(character: string, at: number): number {
    if (character !== '"') return this.#fail('expected a key', at);
    this.#isKey = true;
    this.#parts = this.#listener.wantsKeys() ? [] : undefined;
    this.#from = at;
    this.#reading = 'string';
    return at + 1;
  }

  #string(chunk: Uint8Array, from: number): number {
    let at = from;
    for (; at < chunk.length; at += 1) {
      const byte = chunk[at]!;
      if (this.#escape > 0) {
        if (!this.#escapeGoesOn(byte)) return this.#fail('unknown escape sequence', at);
      } else if (byte === QUOTE) {
        at += 1;
        if (this.#isKey) this.#keyEnds(chunk, at);
        else this.#scalarEnds(chunk, at);
        return at;
      } else if (byte === BACKSLASH) {
        this.#escape = 1;
      } else if (byte < 0x20) {
        return this.#fail('control character in a string', at);
      }
    }
    return at;
  }

  #escapeGoesOn(byte: number): boolean {
    if (this.#escape === 1) {
      this.#escape = byte === LETTER_U ? 5 : 0;
      return ESCAPES.has(byte);
    }
    // For values from 5 down to 2, one fewer than that many hex digits remain.
    this.#escape = this.#escape === 2 ? 0 : this.#escape - 1;
    return isHexDigit(byte);
  }

  #number(chunk: Uint8Array, from: number): number {
    let at = from;
    for (; at < chunk.length; at += 1) {
      const next = nextNumberState(this.#place, chunk[at]!);
      if (next === undefined) {
        if (!MAY_END_NUMBER.has(this.#place)) return this.#fail('incomplete number', at);
        this.#scalarEnds(chunk, at);
        return at;
      }
      this.#place = next;
    }
    return at;
  }

  #word(chunk: Uint8Array, from: number): number {
    let at = from;
    for (; at < chunk.length && this.#literal !== ''; at += 1) {
      if (chunk[at] !== byteOf(this.#literal)) return this.#fail('expected a value', at);
      this.#literal = this.#literal.slice(1);
    }
    if (this.#literal === '') this.#scalarEnds(chunk, at);
    return at;
  }

  #scalarEnds(chunk: Uint8Array, end: number): void {
    const text = this.#text(chunk, end);
    this.#reading = 'between';
    this.#valueEnds(end, text);
  }

  #keyEnds(chunk: Uint8Array, end: number): void {
    const text = this.#text(chunk, end);
    this.#reading = 'between';
    this.#expects = 'colon';
    if (text !== undefined) this.#listener.key(JSON.parse(text) as string);
  }

  #close(at: number, isList: boolean): number {
    if (this.#isList.pop() !== isList) return this.#fail('mismatched bracket', at);
    this.#valueEnds(at + 1, undefined);
    return at + 1;
  }

  #valueEnds(end: number, text: string | undefined): void {
    this.#expects = this.#isList.length === 0 ? 'nothing' : 'commaOrEnd';
    this.#listener.valueEnds(this.#base + end, text);
  }

  /** Buffers this chunk's part of the current scalar or key. */
  #keep(chunk: Uint8Array, end: number): void {
    if (this.#parts === undefined) return;
    // Copy, because the caller may reuse the chunk.
    this.#parts.push(chunk.slice(this.#from, end));
    const bytes = this.#parts.reduce((sum, part) => sum + part.length, 0);
    if (bytes > MAX_BUFFERED_BYTES) this.#fail(`string longer than ${MAX_BUFFERED_BYTES} bytes`, end);
  }

  #text(chunk: Uint8Array, end: number): string | undefined {
    this.#keep(chunk, end);
    if (this.#parts === undefined || this.#problem !== undefined) return undefined;
    const text = Buffer.concat(this.#parts).toString('utf8');
    this.#parts = undefined;
    return text;
  }
}

const isDigit = (byte: number): boolean => byte >= 0x30 && byte <= 0x39;
const isHexDigit = (byte: number): boolean =>
  isDigit(byte) || (byte >= 0x41 && byte <= 0x46) || (byte >= 0x61 && byte <= 0x66);

function firstNumberState(byte: number): NumberState | undefined {
  if (byte === byteOf('-')) return 'sign';
  if (byte === byteOf('0')) return 'zero';
  return isDigit(byte) ? 'whole' : undefined;
}

/** Returns the state after one more byte, or undefined if the byte is not part of the number. */
function nextNumberState(place: NumberState, byte: number): NumberState | undefined {
  const character = String.fromCharCode(byte);
  const digit = isDigit(byte);
  switch (place) {
    case 'sign':
      return firstNumberState(byte) === 'sign' ? undefined : firstNumberState(byte);
    case 'zero':
    case 'whole':
      if (digit) return place === 'whole' ? 'whole' : undefined;
      if (character === '.') return 'point';
      return /[eE]/.test(character) ? 'e' : undefined;
    case 'point':
      return digit ? 'fraction' : undefined;
    case 'fraction':
      if (digit) return 'fraction';
      return /[eE]/.test(character) ? 'e' : undefined;
    case 'e':
      if (/[+-]/.test(character)) return 'eSign';
      return digit ? 'exponent' : undefined;
    case 'eSign':
    case 'exponent':
      return digit ? 'exponent' : undefined;
  }
}
