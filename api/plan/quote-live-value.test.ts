import { expect, it } from 'vitest';
import { quoteLiveText, quoteLiveValue } from './quote-live-value.js';

const quote = (value: unknown, named?: unknown) => quoteLiveValue(value, { kind: 'Deployment', named });

it.each([
  [3, '3'],
  [false, 'false'],
  [null, 'null'],
  [undefined, 'absent'],
  ['a "b"\n\u001b[31m\u009b', '"a \\"b\\"\\n\\u001b[31m"'],
  [[], '[]'],
  [{}, '{}'],
])('quotes %j', (value, shown) => {
  expect(quote(value)).toBe(shown);
});

it.each(['canary', { uri: 'canary' }, ['canary']])(
  'hides %j of a Secret, even if the plan names it',
  (value) => {
    expect(quoteLiveValue(value, { kind: 'Secret', named: value })).toBe('a hidden value');
  },
);

it('shows only the members that the plan names', () => {
  const env = [
    { name: 'TOKEN', value: 'canary' },
    { name: 'SITE', value: 'c' },
  ];
  expect(quote(env)).toBe('a list of 2 items');
  expect(quote(env, [{ name: 'SITE', value: 'b' }])).toBe('[{"name":"SITE","value":"c"}, and 1 more]');
  expect(quote([{ name: 'app', env }], [{ name: 'app' }])).toBe('[{"name":"app", and 1 more}]');
  expect(quote(['--token=canary', '-v'], ['-q', '-v'])).toBe('["-v", and 1 more]');
  expect(quote([{ key: 'a', value: 'canary' }], [{ key: 'b', value: 'x' }])).toBe('a list of 1 item');
  expect(quote({ token: 'canary' }, 'text')).toBe('a map of 1 key');
  expect(quote({ token: 'canary', site: 'c' }, { site: 'b' })).toBe('{"site":"c", and 1 more}');
});

it('redacts the password of a URL wherever the value is cut', () => {
  for (let length = 80; length < 125; length++) {
    const text = `${'x'.repeat(length)} postgres://u:12/canary@h/db`;
    for (const shown of [quote(text), quote({ uri: text }, { uri: '' }), quoteLiveText(text)]) {
      expect(shown).not.toContain('u:1');
      expect(shown.length).toBeLessThanOrEqual(123);
    }
  }
});
