import { expect, it } from 'vitest';
import { createChunkAssembler } from './chunks.js';

it('joins chunks, including duplicates, and rejects gaps and events of 10 MiB [M9.2]', () => {
  const assembler = createChunkAssembler();
  const add = (text: string, end: number, size = 6): string =>
    String(assembler.add('event', { size, end, data: Buffer.from(text) }));
  expect([add('ab', 2), add('ab', 2), add('cd', 4), assembler.isWaiting(), add('ef', 6)]).toEqual([
    'incomplete',
    'incomplete',
    'incomplete',
    true,
    'abcdef',
  ]);
  expect([add('ef', 6), add('ab', 2, 10 << 20), add('ab', Number.NaN), assembler.isWaiting()]).toEqual([
    'invalid',
    'invalid',
    'invalid',
    false,
  ]);
});
