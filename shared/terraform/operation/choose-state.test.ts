import { expect, it } from 'vitest';
import { chooseState } from './choose-state.js';

/** "5a" is a state with serial 5 and content a. A capital letter stands for another lineage. */
const stateOf = (text: string) => ({
  kind: 'whole',
  digest: text,
  facts: { serial: Number.parseInt(text), lineage: /[A-Z]/.test(text) ? 'other' : 'own' },
});
const fileOf = (text: string) =>
  text === '-' ? { kind: 'none' } : text === 'torn' ? { kind: 'torn', problem: 'cut' } : stateOf(text);

it.each([
  // before, main, fallback, copy, result
  ['4a', '5a', '-', '5a', 'main'],
  ['4a', '4a', '-', '-', 'main'],
  ['4a', '5a', '5b', '5a', 'fallback'],
  ['4a', '6a', '5b', '5a', 'main'],
  ['4a', 'torn', '-', '5a', 'copy'],
  ['4a', 'torn', '4b', '-', 'fallback'],
  ['4a', '4b', '-', '-', 'main'],
  ['4a!', '4b', '-', '4c', /another state with its serial/],
  ['4a!', '4b', '4c', '-', 'fallback'],
  ['4a', '3a', '-', '-', /serial/],
  ['4a', '9A', '-', '5a', 'copy'],
  ['4a', 'torn', 'torn', '-', /^cut$/],
  ['-', '1A', '-', '-', 'main'],
  ['-', '-', '-', '-', /^missing$/],
])('after %s, of %s, %s and %s chooses %s [T8.6]', (before, main, fallback, copy, result) => {
  const known =
    before === '-' ? undefined : { ...stateOf(before.replace('!', '')), mayBeFallback: before.endsWith('!') };
  const files = Object.entries({ main, fallback, copy }).map(([role, text]) => ({
    role,
    path: role,
    file: fileOf(text),
  }));
  const chosen = chooseState(known, files);
  expect(chosen.kind === 'chosen' ? chosen.path : (chosen.problem ?? 'missing')).toMatch(result);
});
