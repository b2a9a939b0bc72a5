import { REDACTED, type Redactor } from '../../core/redact.js';
import { JSON_STRING } from './values.js';

const STRING_OR_BARE_WORD = new RegExp(`${JSON_STRING.source}|(?:[\\w.+-]|\\[redacted\\])+`, 'g');

/**
 * Redacts a line of engine output. A secret such as `true` or `5432` also matches outside of strings, so the marker is
 * quoted there, and a JSON line remains JSON.
 */
export function redactLogLine(line: string, redact: Redactor): string {
  const redacted = redact(line);
  if (redacted === line || !line.startsWith('{"')) return redacted;
  return redacted.replace(STRING_OR_BARE_WORD, (token) =>
    token.startsWith('"') || !token.includes(REDACTED) ? token : `"${REDACTED}"`,
  );
}
