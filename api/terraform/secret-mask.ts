/** The values that must not appear in plan text or in an inventory (T30.2, T31.2). */
import { parseJson } from '../core/json.js';
import { createSecretRedactor, REDACTED, type Redactor } from '../core/redact.js';
import { JSON_STRING } from './json/values.js';
import { listSecretParts } from './sensitive-values.js';

export interface SecretMask {
  /** Adds a secret that is masked wherever it occurs, also encoded. Each one adds to the cost of masking. */
  addSecret(value: string): void;
  /**
   * Adds a value that the state marks as sensitive. Providers copy such values to unmarked attributes. A state can have
   * thousands, so they are masked only as a whole string or line.
   */
  addSensitiveValue(value: string): void;
  /** Masks the secrets only. It is fast on long texts. */
  maskSecrets: Redactor;
  /** Masks the sensitive values only, in one string or one line of engine output. */
  maskSensitiveValues: Redactor;
  /** Masks both. */
  mask: Redactor;
}

/** The indentation and the change symbol of a line in a plan. */
const LINE_PREFIX = /^\s*(?:[-+~] +)?/;

export function createSecretMask(): SecretMask {
  const secrets = createSecretRedactor();
  const sensitive = new Set<string>();
  const isSensitive = (text: unknown): boolean => typeof text === 'string' && sensitive.has(text.trim());
  const maskSensitiveValues: Redactor = (text) => {
    if (sensitive.size === 0) return text;
    if (isSensitive(text)) return REDACTED;
    const [prefix = ''] = LINE_PREFIX.exec(text) ?? [];
    if (isSensitive(text.slice(prefix.length))) return `${prefix}${REDACTED}`;
    return text.replace(JSON_STRING, (quoted) => (isSensitive(parseJson(quoted)) ? `"${REDACTED}"` : quoted));
  };
  return {
    addSecret(value) {
      for (const text of [value, value.trim(), ...listSecretParts(value)]) secrets.add(text);
    },
    addSensitiveValue(value) {
      for (const text of listSecretParts(value)) sensitive.add(text);
    },
    maskSecrets: secrets.redact,
    maskSensitiveValues,
    mask: (text) => secrets.redact(maskSensitiveValues(text)),
  };
}
