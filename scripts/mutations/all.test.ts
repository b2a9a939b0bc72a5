/** The mutation check runs only in `test:soak`. These tests notice at once when a change leaves a mutation stale. */
import { existsSync, readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { needsServers } from '../verify/test-files.js';
import { MUTATIONS } from './all.js';

describe.each(MUTATIONS)('mutation $name', ({ edits, guards }) => {
  it('matches its source exactly once', () => {
    for (const { file, from } of edits) expect(readFileSync(file, 'utf8').split(from), file).toHaveLength(2);
  });

  it('names tests that exist, and that its kind of guard runs', () => {
    expect(guards).not.toEqual([]);
    for (const guard of guards) {
      if (!('files' in guard)) continue;
      expect(guard.files.filter((file) => !existsSync(file))).toEqual([]);
      for (const file of guard.files) expect(guard.kind === 'servers', file).toBe(needsServers(file));
      if ('titled' in guard && guard.titled !== undefined)
        expect(guard.files.map((file) => readFileSync(file, 'utf8')).join('\n')).toMatch(
          new RegExp(guard.titled),
        );
    }
  });
});
