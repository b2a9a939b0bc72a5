import fc from 'fast-check';
import { expect, it } from 'vitest';
import { diffFields } from '../../../../api/core/documents/json-diff.js';
import { applyPatch } from './apply-patch.js';

it('turns one state into the next, and leaves the first unchanged [O10.6]', () => {
  const value = fc.oneof(fc.integer(), fc.array(fc.nat(2), { minLength: 2, maxLength: 3 }));
  const state = fc.dictionary(fc.constantFrom('steps', 'a/b', 'c~d'), value, { noNullPrototype: true });
  fc.assert(
    fc.property(state, state, (from, to) => {
      const before = structuredClone(from);
      expect(applyPatch(from, diffFields('', from, to))).toEqual(to);
      expect(from).toEqual(before);
    }),
  );
});

it('appends to a list', () => {
  const operations = [2, 3].map((value) => ({ op: 'add' as const, path: '/lines/-', value }));
  expect(applyPatch({ lines: [1] }, operations)).toEqual({ lines: [1, 2, 3] });
});
