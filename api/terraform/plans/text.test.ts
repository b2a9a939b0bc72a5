import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { expect, it } from 'vitest';
import { sanitizePlanText } from './text.js';
import { createSecretMask } from '../secret-mask.js';

/** Sends the plan byte by byte, so that every secret and character is split. */
function sanitize(plan: string, { secrets = [], sensitive = [] }: Record<string, string[]>): Promise<string> {
  const mask = createSecretMask();
  for (const value of secrets) mask.addSecret(value);
  for (const value of sensitive) mask.addSensitiveValue(value);
  const bytes = [...Buffer.from(plan)].map((byte) => Buffer.from([byte]));
  return text(sanitizePlanText(Readable.from(bytes), mask));
}

it('masks a secret in the forms in which engines print it [T30.2]', async () => {
  const secrets = ['hunter2-é', '{"key":"inner-secret"}', 'pass\n'];
  const plan = '      + a = "x hunter2-é y"\n          + key = "inner-secret"\n            pass\n';
  expect(await sanitize(plan, { secrets })).toBe(
    '      + a = "x [redacted] y"\n          + key = "[redacted]"\n            [redacted]\n',
  );
});

it('masks copies of sensitive values as whole strings and lines only [T30.2]', async () => {
  const sensitive = ['generated-password', 'first long line\nsecond long line', 'short'];
  const plan =
    '      ~ output = "generated-password" -> "short"\n          - second long line\n      + b = "first"';
  expect(await sanitize(plan, { sensitive })).toBe(
    '      ~ output = "[redacted]" -> "short"\n          - [redacted]\n      + b = "first"',
  );
});

it('never lets a secret hide what happens to a resource [T30.2]', async () => {
  const plan = (key: string) =>
    `  # db.admin["${key}"] will be destroyed\n  # (imported from "${key}")\n  - resource "db" "admin" {\nPlan: 0 to add, 1 to destroy.\n`;
  expect(await sanitize(plan('admin'), { secrets: ['destroy', 'admin'] })).toBe(plan('[redacted]'));
});

it('makes control characters visible [T30.3]', async () => {
  expect(await sanitize('a\u001b[2K\r\u009b\u202e\tb\n', {})).toBe('a\\u001b[2K\\u000d\\u009b\\u202e\tb\n');
});
