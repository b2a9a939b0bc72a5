import { expect, it } from 'vitest';
import { createSecretRedactor, REDACTED, redactUrlPasswords } from './redact.js';

const redactor = (value: string) => {
  const secrets = createSecretRedactor();
  secrets.add(value);
  return secrets.redact;
};
const base64 = (text: string): string => Buffer.from(text).toString('base64');

it.each([
  ['in plain text', 'a/b+c&d"é-secret'],
  ['in JSON', 'a/b+c&d\\"é-secret'],
  ['in ASCII-only JSON', 'a/b+c&d\\"\\u00e9-secret'],
  ['in JSON encoded by Go', 'a/b+c\\u0026d\\"é-secret'],
  ['in JSON with slashes escaped', 'a\\/b+c&d\\"é-secret'],
  ['in HTML', 'a/b+c&amp;d&quot;é-secret'],
  ['in a URL', encodeURIComponent('a/b+c&d"é-secret')],
  ['in a URL with lowercase escapes', 'a%2fb%2bc%26d%22%c3%a9-secret'],
  ['in base64', base64('a/b+c&d"é-secret')],
  ['in base64url', Buffer.from('a/b+c&d"é-secret').toString('base64url')],
])('a secret is redacted %s [SEC9]', (_, form) => {
  expect(redactor('a/b+c&d"é-secret')(`before ${form} after`)).toBe('before [redacted] after');
});

it.each(['u:', 'us:', 'use:', 'user:'])('a secret is redacted in base64 after %j [SEC9]', (user) => {
  const secret = 'correct-horse-battery';
  const shown = redactor(secret)(base64(`${user}${secret}@host`));
  expect(shown).toContain('[redacted]');
  expect(Buffer.from(shown.replace('[redacted]', '|'), 'base64').toString()).not.toContain('horse');
});

it.each([`'it'\\''s a $ecret'`, `it\\'s\\ a\\ \\$ecret`])(
  'a secret is redacted as a shell quotes it: %s [SEC9]',
  (form) => {
    expect(redactor("it's a $ecret")(form)).toMatch(/^'?\[redacted]'?$/);
  },
);

it('a secret is redacted in the trace of dash [SEC9]', () => {
  expect(redactor("canary'tail'")(`+ false 'canary'"'"'tail'"'"`)).not.toMatch(/canary|tail/);
});

it.each([64, 76])('a secret is redacted in base64 with lines of %i characters [SEC9]', (width) => {
  const secret = 'correct-horse-battery-staple-'.repeat(3);
  const wrap = (text: string) => `${base64(text).slice(0, width)}\n${base64(text).slice(width)}`;
  expect([secret, `${secret}\n`, `user:${secret}`].map(wrap).map(redactor(secret))).toEqual([
    '[redacted]',
    '[redacted]Cg==',
    'dXNlcjp[redacted]0=',
  ]);
  expect(wrap(secret).split('\n').map(redactor(secret))).toEqual(['[redacted]', '[redacted]']);
  for (const lineBreak of ['\r\n', '\\n', ' | '])
    expect(redactor(secret)(wrap(`user:${secret}`).replace('\n', lineBreak))).toBe('dXNlcjp[redacted]0=');
  expect(redactor('other')(wrap(secret))).toBe(wrap(secret));
});

it('the last lines of a long secret in base64 are redacted [SEC9]', () => {
  const secret = Array.from({ length: 200 }, (_, index) => index).join();
  const lines = base64(`user:${secret}`).match(/.{1,76}/g) ?? [];
  expect(redactor(secret)(`… | ${lines.slice(-3).join(' | ')}`)).toBe('… | [redacted]');
});

it('a value too short to distinguish from ordinary text is not redacted', () => {
  expect(redactor('abc')('abc YWJj')).toBe('abc YWJj');
  // A four-byte value has only one complete base64 group, which could occur in any text.
  expect(redactor('abcd')('abcd YWJj')).toBe('[redacted] YWJj');
});

it.each([
  ['got correct-hor…', 'got [redacted]…'],
  ['a: corr…; b: corcorrect-…; c', 'a: [redacted]…; b: cor[redacted]…; c'],
  ['correct-horse-battery…', '[redacted]…'],
  ['correct answer…', 'correct answer…'],
  ['the answer is correct', 'the answer is correct'],
])('what a shortened message keeps of a secret is redacted in %j [SEC9]', (text, shown) => {
  expect(redactor('correct-horse-battery')(text)).toBe(shown);
});

it.each([
  'postgres://app:canary@db/shop',
  'postgres://app:canary…',
  'app:canary@tcp(db:3306)/shop',
  'jdbc:oracle:thin:app/canary@db',
  'https://h/?pass=canary',
  'https://h/?passwd=canary',
  "host=h password='canary'",
  'https://canary@git.example/x',
  'https://chat.example:8443/send?key=canary&to=ops',
])('redacts only the password in %s [O7.2]', (text) => {
  expect(redactUrlPasswords(text)).toBe(text.replace('canary', REDACTED));
});

it.each([
  ['postgres://u:12/x@h', '12/x'],
  ['mongodb+srv://u:1/a@b/c?@h/db', '1/a@b/c?'],
  ['redis://:6379/@h:6379/0', '6379/'],
])('redacts a password that begins like a port in %s [O7.2]', (text, password) => {
  expect(redactUrlPasswords(text)).toBe(text.replace(password, REDACTED));
});

it.each([
  'https://host:8080/path@v1',
  'git+ssh://host:22/repo.git@main',
  'oci://registry:5000/chart@1.2.3',
  'containerd://registry:5000/app@sha256:0f',
  'postgres://host:5432/db?user=app@tenant',
  'postgres://host:5432/db refused app@tenant',
])('leaves %s as it is [O7.2]', (text) => {
  expect(redactUrlPasswords(text)).toBe(text);
});
