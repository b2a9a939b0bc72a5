import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { renderSelector } from './render-selector.js';
import { renderBody, renderHeaderValue, renderUrl } from './render.js';

const VALUE = '{{ .outputs.a.values.v }}';
const scopeWith = (v: unknown, params = {}) => ({
  params,
  planName: 'p',
  executionName: 'e',
  operation: 'Execute',
  outputs: { a: { values: { v } } },
});
const hostile = fc.string({ unit: fc.constantFrom(...'"\'<>&{}[]:,/?#=\\ \n-ab') }).map((text) => `x${text}`);

describe('a declared output adds no structure [S8.5]', () => {
  it('to a JSON, YAML or form body, even as the whole body', () => {
    fc.assert(
      fc.property(fc.oneof(hostile, fc.constant('{"a": 1}')), (v) => {
        const render = (body: string, type: string) => renderBody(body, scopeWith(v), type);
        expect(JSON.parse(render(`{"k": ${VALUE}}`, 'application/json'))).toEqual({ k: v });
        expect(JSON.parse(render(VALUE, 'application/json'))).toBe(v);
        expect(parse(render(`k: ${VALUE}`, 'application/yaml'))).toEqual({ k: v });
        expect(parse(render(VALUE, 'application/yaml'))).toBe(v);
        expect([...new URLSearchParams(render(`k=${VALUE}`, 'application/x-www-form-urlencoded'))]).toEqual([
          ['k', v],
        ]);
      }),
    );
  });

  it.each(['', 'text/xml', 'application/soap+xml; charset=utf-8'])(
    'to XML with the content type "%s"',
    (type) => {
      expect(renderBody(`<a b="${VALUE}"/>`, scopeWith('"><x>&'), type)).toBe(
        '<a b="&quot;&gt;&lt;x&gt;&amp;"/>',
      );
      expect(() => renderBody(`<a>${VALUE}</a>`, scopeWith('\0'), type)).toThrow('XML does not allow');
    },
  );

  it('to a URL, a header or a selector', () => {
    expect(renderUrl(`https://h/${VALUE}?q=${VALUE}`, scopeWith('a/b&c'))).toBe(
      'https://h/a%2Fb%26c?q=a%2Fb%26c',
    );
    expect(() => renderUrl(`https://${VALUE}.example.com/x`, scopeWith('other.test/?'))).toThrow(
      'must not contain',
    );
    expect(() => renderUrl(`${VALUE}/status`, scopeWith('https://h/delete?'))).toThrow('must not contain');
    expect(renderUrl(VALUE, scopeWith('https://h/op/1?v=2'))).toBe('https://h/op/1?v=2');
    expect(() => renderHeaderValue(VALUE, scopeWith('a\r\nb: c'))).toThrow('U+000D');
    expect(() => renderSelector({ matchLabels: { app: VALUE } }, scopeWith('a,tier!=x'))).toThrow(
      'is not valid',
    );
  });
});

it('escapes parameters in XML unless they are fragments [S8.11]', () => {
  const scope = scopeWith('', { p: '<b/>' });
  expect(renderBody('<a>{{ .params.p }}</a>', scope, 'text/xml', 'None')).toBe('<a><b/></a>');
  expect(renderBody('<a><![CDATA[{{ .params.p }}]]></a>', scopeWith('', { p: '&]]>' }), '', 'XML')).toBe(
    '<a><![CDATA[&]]]]><![CDATA[>]]></a>',
  );
  expect(renderBody('<a>{{ .params.p }}</a>', scope, '', 'XML')).toBe('<a>&lt;b/&gt;</a>');
});

it('explains a placeholder that does not end at a single value [S8.1]', () => {
  expect(() => renderHeaderValue(VALUE, scopeWith({ name: 'a' }))).toThrow('use one of its fields: name');
  expect(() => renderHeaderValue(VALUE, scopeWith(null))).toThrow('is null; add a default');
  expect(renderHeaderValue('{{ .outputs.a.values.v.0.name }}', scopeWith([{ name: 'a' }]))).toBe('a');
});
