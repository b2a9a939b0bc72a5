import { existsSync } from 'node:fs';
import { Readable } from 'node:stream';
import { expect, it } from 'vitest';
import { packArchive } from './pack.js';

const bytes = Buffer.alloc(1 << 20);
const fileOf = (stream) => ({ kind: 'file', size: bytes.length, content: { stream } });

it.skipIf(!existsSync('/dev/full')).each([
  ['buffers', fileOf(() => bytes)],
  ['streams', fileOf(() => Readable.from([bytes]))],
  ['symlinks', { kind: 'symlink', target: 'a' }],
])('reports a full disk, without an uncaught error, while %s wait to be written', async (_, entry) => {
  const entries = [{ ...fileOf(() => bytes), path: 'a' }, ...['b', 'c'].map((path) => ({ ...entry, path }))];
  await expect(packArchive(entries, '/dev/full')).rejects.toThrow('ENOSPC');
});
