/** Makes the output of `show` safe to read (T30.2, T30.3). */
import type { SecretMask } from '../secret-mask.js';

/** Control characters other than newline and tab, and the characters that reorder or break lines. */
const CONTROLS = /[^\P{Cc}\n\t]|[\u2028\u2029\u202a-\u202e\u2066-\u2069]/gu;

/** Replaces control characters with their `\uXXXX` notation, so that a reviewer sees them and a terminal ignores them. */
export const escapeControls = (text: string): string =>
  text.replace(CONTROLS, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`);

/** Lines that state what happens to which resource. Attribute values are always indented further. */
const STRUCTURE = /^(?: {2}# (?!\(imported )|.{3} (?:resource|data) "|Plan: \d)/;

/** Masks secrets and escapes control characters in a stream of plan text. */
export async function* sanitizePlanText(
  source: AsyncIterable<Uint8Array>,
  mask: SecretMask,
): AsyncIterable<Uint8Array> {
  const decoder = new TextDecoder();
  let rest = '';
  for await (const chunk of source) {
    const text = decoder.decode(chunk, { stream: true });
    const end = text.lastIndexOf('\n') + 1;
    if (end > 0) yield sanitizeLines(rest + text.slice(0, end), mask);
    rest = end > 0 ? text.slice(end) : rest + text;
  }
  rest += decoder.decode();
  if (rest !== '') yield sanitizeLines(rest, mask);
}

function sanitizeLines(text: string, mask: SecretMask): Buffer {
  const maskLine = mask.maskSecrets(text) === text ? mask.maskSensitiveValues : mask.mask;
  // A secret such as "destroy" must not hide what the plan does, so only instance keys are masked in those lines.
  const lines = text
    .split('\n')
    .map((line) =>
      STRUCTURE.test(line) ? line.replace(/\[.*\]/s, (keys) => maskLine(keys)) : maskLine(line),
    );
  return Buffer.from(escapeControls(lines.join('\n')));
}
