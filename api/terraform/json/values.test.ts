import { Readable } from 'node:stream';
import { expect, it } from 'vitest';
import { createSecretRedactor } from '../../core/redact.js';
import { redactLogLine } from './redact.js';
import { parseJsonExactly, readJsonValues } from './values.js';

async function read(text: string, size: number): Promise<string[]> {
  const bytes = Buffer.from(text);
  const chunks = Array.from({ length: Math.ceil(bytes.length / size) }, (_, at) =>
    bytes.subarray(at * size, (at + 1) * size),
  );
  const found: string[] = [];
  await readJsonValues(Readable.from(chunks), { item: ['items', '[]'] }, ({ json }) => found.push(json));
  return found;
}

it('reports the exact text of each value, however the document is split', async () => {
  const items = ['{"a": ["é", {}]}', '12345', '"x\\"y"', 'true', '[]', '9007199254740993'];
  const text = `{"other": {"items": [1]}, "items": [${items.join(', ')}]}`;
  for (const size of [1, 2, 3, 7, 1000]) expect(await read(text, size)).toEqual(items);
});

it('reports a string of several megabytes, and rejects a truncated document', async () => {
  const long = JSON.stringify('x'.repeat(3 << 20));
  expect((await read(`{"items":[${long}]}`, 1 << 16))[0] === long).toBe(true);
  await expect(read('{"items":[1,', 4)).rejects.toThrow('invalid JSON: it is truncated');
});

it('keeps the digits of a number that JavaScript would round [T8.5]', () => {
  expect(parseJsonExactly('[9007199254740993, 1.5, -3, "9007199254740993 \\" 1e999"]')).toEqual([
    '9007199254740993',
    1.5,
    -3,
    '9007199254740993 " 1e999',
  ]);
});

it('keeps a redacted log line valid JSON when a secret matches a literal [T5.5]', () => {
  const secrets = createSecretRedactor();
  for (const value of ['true', '5432', 'admin']) secrets.add(value);
  const line = '{"ready":true,"ports":[5432,154320,80],"url":"https://db/admin","off":false}\n';
  expect(JSON.parse(redactLogLine(line, secrets.redact))).toEqual({
    ready: '[redacted]',
    ports: ['[redacted]', '[redacted]', 80],
    url: 'https://db/[redacted]',
    off: false,
  });
  expect(redactLogLine('it is true\n', secrets.redact)).toBe('it is [redacted]\n');
});
