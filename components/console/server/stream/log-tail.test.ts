import { Readable } from 'node:stream';
import { expect, it } from 'vitest';
import { readLogTail } from './log-tail.js';

const read = (...chunks: (string | Buffer)[]) =>
  readLogTail(Readable.from(chunks.map((chunk) => Buffer.from(chunk))));

it('joins lines and characters across chunks [O10.16]', async () => {
  const bytes = Buffer.from('grün\r\n50%\r100%\n\nlast');
  expect(await read(bytes.subarray(0, 3), bytes.subarray(3))).toEqual({
    lines: ['grün', '50% 100%', '', 'last'],
    gaps: [],
  });
});

it('names everything that it leaves out [O10.16]', async () => {
  const numbers = (count: number) => Array.from({ length: count }, (_, index) => `${index}\n`);
  expect((await read(...numbers(1000))).gaps).toEqual([]);
  expect(await read(...numbers(1001))).toMatchObject({
    lines: { 0: '1', 999: '1000' },
    gaps: ['StartOmitted'],
  });
  const megabyte = 'x'.repeat(1024 * 1024);
  expect(await read(megabyte, megabyte, '\nend\n')).toEqual({
    lines: [`${'x'.repeat(2000)}…`, 'end'],
    gaps: ['LinesCut'],
  });
  expect((await read(...Array<string>(33).fill(megabyte))).gaps).toContain('EndOmitted');
});
