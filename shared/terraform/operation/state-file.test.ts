import { tmpdir } from 'node:os';
import { expect, it } from 'vitest';
import { readStateFile, readStateInstances } from './state-file.js';

it('reports an unreadable file as torn, and never as a state without resources [T8.9]', async () => {
  expect(await readStateFile(tmpdir())).toEqual({
    kind: 'torn',
    problem: 'the file cannot be read (EISDIR)',
  });
  await expect(readStateInstances(tmpdir())).rejects.toThrow('EISDIR');
});
