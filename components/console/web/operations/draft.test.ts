import { expect, it } from 'vitest';
import { toDraft, toInputs } from './draft.js';

const inputs = [
  { name: 'params', type: 'params', fields: [{ name: 'keep', default: 'yes' }, { name: 'only' }] },
];

it('sends every value of a repeated run, and no default that the user has only typed again [O10.15]', () => {
  const params = { keep: 'yes', only: '', other: '1' };
  expect(toInputs(inputs, toDraft(inputs, { params }))).toEqual({ params });
  expect(toInputs(inputs, { params: { fields: [['keep', 'yes']], pairs: [] } })).toEqual({});
});
