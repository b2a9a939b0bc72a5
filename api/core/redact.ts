/** Replaces secret values in a string. */
export type Redactor = (text: string) => string;

export const REDACTED = '[redacted]';

/** Shorter values cannot be distinguished from ordinary text. */
const MIN_LENGTH = 4;

/** Shorter base64 fragments occur in ordinary text. */
const MIN_BASE64_LENGTH = 6;

export interface SecretRedactor {
  add: (value: string) => void;
  redact: Redactor;
  /** Also removes every long part of a value. It has false positives, so it serves only for text that people read. */
  redactParts: Redactor;
}

/**
 * Collects the secret values that an attempt has read and redacts them from everything it reports. It matches the plain
 * value and its JSON, HTML, XML, URL, shell and base64 encodings, including base64 of a longer string that contains the value. It
 * also matches the part of a value on either side of an ellipsis, which is what remains in a shortened message.
 */
export function createSecretRedactor(): SecretRedactor {
  const values = new Set<string>();
  const forms = new Set<string>();
  const lines = new Set<string>();
  let sorted: { forms: string[]; lines: string[] } | undefined;
  const redact: Redactor = (text) => {
    if (forms.size === 0) return text;
    sorted ??= { forms: sortLongestFirst(forms), lines: sortLongestFirst(lines) };
    const unwrapped = redactWrappedBase64(replaceForms(text, sorted.forms), sorted.forms);
    const whole = replaceForms(unwrapped, sorted.lines);
    return whole.includes('…') ? redactCutValues(whole, [...forms, ...lines]) : whole;
  };
  return {
    add(value) {
      if (value.length < MIN_LENGTH) return;
      values.add(value);
      for (const form of listEncodings(value)) forms.add(form);
      for (const line of listWrappedLines(Buffer.from(value).toString('base64'))) lines.add(line);
      sorted = undefined;
    },
    redact,
    redactParts: (text) => (values.size === 0 ? text : redactPartsOf([...values], redact(text))),
  };
}

/** Shorter parts of a secret occur in ordinary text. */
const MIN_PART_LENGTH = 8;

/** Programs shorten a line in their own way, and quote the password of a URL alone. */
function redactPartsOf(values: readonly string[], given: string): string {
  const passwords = values.flatMap(findUrlPasswords).filter(({ length }) => length >= MIN_LENGTH);
  const text = replaceForms(given, sortLongestFirst(new Set(passwords)));
  const partsOf = (whole: string): string[] =>
    Array.from({ length: whole.length - MIN_PART_LENGTH + 1 }, (_, at) =>
      whole.slice(at, at + MIN_PART_LENGTH),
    );
  const parts = partsOf(text);
  const harmless = new Set(parts);
  for (const value of values) for (const part of partsOf(value)) harmless.delete(part);
  let [clean, done] = ['', 0];
  for (const [at, part] of parts.entries()) {
    if (harmless.has(part)) continue;
    if (at > done || done === 0) clean += text.slice(done, at) + REDACTED;
    done = at + MIN_PART_LENGTH;
  }
  return clean + text.slice(done);
}

/** Redacting a secret that is contained in another one must not expose the rest of the longer one. */
const sortLongestFirst = (forms: ReadonlySet<string>): string[] =>
  [...forms].sort((a, b) => b.length - a.length);

const replaceForms = (text: string, forms: readonly string[]): string =>
  forms.reduce((clean, form) => clean.replaceAll(form, REDACTED), text);

const MIN_LINE_LENGTH = 60;
/** A line break as it is, in JSON, and in a message that has one line. */
const LINE_BREAK = /\r?\n|(?:\\r)?\\n| \| | /g;
const WRAPPED_BASE64 = new RegExp(
  String.raw`(?<![\w+/])(?:[\w+/]{${MIN_LINE_LENGTH},}(?:${LINE_BREAK.source}))+[\w+/=]*`,
  'g',
);

/** The line breaks can fall anywhere in a value that was encoded together with other data. */
const redactWrappedBase64 = (text: string, forms: readonly string[]): string =>
  text.replaceAll(WRAPPED_BASE64, (block) => {
    const joined = block.replaceAll(LINE_BREAK, '');
    const clean = replaceForms(joined, forms);
    // The end of a log has only some lines of a long value.
    const isCutValue = (line: string): boolean =>
      line.length >= MIN_LINE_LENGTH && clean.includes(line) && forms.some((form) => form.includes(line));
    if (block.split(LINE_BREAK).some(isCutValue)) return REDACTED;
    return clean === joined ? block : clean;
  });

function redactCutValues(text: string, forms: readonly string[]): string {
  const redactEnd = (part: string): string => {
    const start = Math.min(...forms.map((form) => findCutStart(part, form)));
    return start === Infinity ? part : part.slice(0, start) + REDACTED;
  };
  const mirrored = forms.map(reverse);
  const redactStart = (part: string): string => {
    const reversed = reverse(part);
    const kept = Math.min(...mirrored.map((form) => findCutStart(reversed, form)));
    return kept === Infinity ? part : REDACTED + part.slice(part.length - kept);
  };
  const parts = text.split('…').map((part, index) => (index === 0 ? part : redactStart(part)));
  return parts.map((part, index) => (index === parts.length - 1 ? part : redactEnd(part))).join('…');
}

const reverse = (text: string): string => text.split('').reverse().join('');

/** In these URLs, `host:8080/path@v1` is a port and a path. The path of a connection string has no `@`. */
const SCHEMES_WITH_PATHS = 'https?|wss?|s?ftps?|ssh|git|svn|oci|docker|docker-pullable|helm|s3|hdfs|nfs';

/** A password that begins like a port and a path. An `@` in a query's value or before a digest does not end one. */
const PASSWORD_LIKE_PORT = new RegExp(
  String.raw`(:\/\/(?<!\b(?:${SCHEMES_WITH_PATHS}):\/\/)[^\s:/"']{0,256}:)(\d+\/(?:(?!\?\w{1,64}=|:\/\/)[^\s"]){0,1024})(?=@(?!sha\d+:))`,
  'gi',
);

/** The password of a URL, and a secret in its query or in a connection string. */
const URL_PASSWORDS = [
  /(https?:\/\/)([^\s:/@"']{1,1024})(?=@)/g,
  /(\w:)([^\s":]{1,1024})(?=@(?:tcp|unix)\()/g,
  /(jdbc:oracle:\w+:[^\s/@]{1,256}\/)([^\s"@]{1,1024})(?=@)/g,
  /(:\/\/[^\s:/@"'[]{0,256}:)(?!\d*[/…])([^\s"@…]{1,1024})(?=…)/g,
  /(:\/\/[^\s:/"']{0,256}:)(?!\d+\/)([^\s"]{1,1024})(?=@)/g,
  PASSWORD_LIKE_PORT,
  /((?:[?&;][\w-]{0,40}(?:secret|token|signature|api_?key)|[?&](?:sig|key|pass)|passw(?:or)?d|pwd)=)([^\s&;"']+)/gi,
  /((?:passw(?:or)?d|pwd) ?= ?')((?:[^'"\\]|\\.){1,1024})/gi,
];

export const findUrlPasswords = (text: string): string[] =>
  URL_PASSWORDS.flatMap((pattern) => [...text.matchAll(pattern)].map(([, , password = '']) => password));

export const redactUrlPasswords = (text: string): string =>
  URL_PASSWORDS.reduce((clean, pattern) => clean.replace(pattern, `$1${REDACTED}`), text);

/** Returns where the longest beginning of `form` that ends `text` starts, or Infinity. */
function findCutStart(text: string, form: string): number {
  const head = form.slice(0, MIN_LENGTH);
  let start = text.indexOf(head, text.length - form.length);
  while (start >= 0 && !form.startsWith(text.slice(start))) start = text.indexOf(head, start + 1);
  return start < 0 ? Infinity : start;
}

/** The key of a JSON member. The lookbehind skips the quotes inside a string. */
const JSON_KEY = /(?<!\\)"([^"\\]*)"\s*:\s*/g;
/** A string or scalar, either of which may be cut off, or else everything from the start of a list or map. */
const JSON_VALUE = /"(?:[^"\\]|\\.)*"?|[[{][^]*|[^,}\s]+/y;

/** Redacts the values of matching keys in JSON text, which may be only the beginning of a document. */
export function redactSecretFields(text: string, secretName: RegExp): string {
  let [clean, done] = ['', 0];
  for (const { 0: member, 1: key = '', index } of text.matchAll(JSON_KEY)) {
    if (index < done || !secretName.test(key)) continue;
    const start = index + member.length;
    JSON_VALUE.lastIndex = start;
    clean += `${text.slice(done, start)}"${REDACTED}"`;
    done = start + (JSON_VALUE.exec(text)?.[0].length ?? 0);
  }
  return clean + text.slice(done);
}

function listEncodings(value: string): string[] {
  const json = escapeJson(value);
  const ascii = json.replaceAll(/[\u0080-\uffff]/g, toUnicodeEscape);
  const url = encodeURIComponent(value);
  const base64 = listBase64Encodings(Buffer.from(value));
  const html = value.replaceAll(/[&<>"']/g, (character) => HTML[character] ?? character);
  const escaped = [
    ...[json, json.replaceAll('/', '\\/'), ascii, ascii.replaceAll('/', '\\/')],
    escapeLikeGo(json),
    html,
    html.replaceAll('&#39;', '&apos;').replaceAll('\r', '&#13;'),
  ];
  return [
    value,
    ...escaped,
    // A JSON string can quote a whole document, such as the body of a request.
    ...escaped.map(escapeJson).flatMap((form) => [form, escapeLikeGo(form)]),
    ...[url, url.replaceAll(/%[0-9A-F]{2}/g, (code) => code.toLowerCase()), url.replaceAll('%20', '+')],
    // The trace of a shell breaks a value at each quote, in its own way. "printf %q" escapes characters.
    ...value.split("'").filter((part) => part.length >= MIN_LENGTH),
    ...[value.replaceAll("'", "'\\''"), value.replaceAll(/[ !"#$&'()*,;<>?[\\\]^`{|}]/g, '\\$&')],
    ...base64,
    ...base64.map((form) => form.replaceAll('+', '-').replaceAll('/', '_')),
  ];
}

/** The programs base64 and openssl break their output into lines, and a message may quote only some. */
const listWrappedLines = (base64: string): string[] =>
  [/.{1,76}/g, /.{1,64}/g]
    .flatMap((line) => base64.match(line) ?? [])
    .filter((line) => line.length >= MIN_BASE64_LENGTH);

const escapeJson = (text: string): string => JSON.stringify(text).slice(1, -1);

/** Go's JSON encoder also escapes these characters. */
const escapeLikeGo = (json: string): string => json.replaceAll(/[<>&\u2028\u2029]/g, toUnicodeEscape);

const toUnicodeEscape = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;

const HTML: Record<string, string> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&#39;',
};

/**
 * Returns the base64 of the bytes, and the fragments that appear when they are encoded at any offset in longer data.
 */
function listBase64Encodings(bytes: Buffer): string[] {
  const pieces = [0, 1, 2].map((before) => {
    const text = Buffer.concat([Buffer.alloc(before), bytes]).toString('base64');
    return text.slice(Math.ceil((before * 8) / 6), Math.floor(((before + bytes.length) * 8) / 6));
  });
  const whole = bytes.toString('base64');
  return [whole, whole.replace(/=+$/, ''), ...pieces.filter((piece) => piece.length >= MIN_BASE64_LENGTH)];
}
