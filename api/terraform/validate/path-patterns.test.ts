import { expect, it } from 'vitest';
import { pathPatternWarnings } from './path-patterns.js';

it.each(['../modules/**', '**/*.{tf,hcl}', 'envs\\prod', '^envs/', '!docs'])(
  'warns that %s never matches [T24.3]',
  (pattern) => {
    expect(pathPatternWarnings([pattern])).toMatchObject([{ severity: 'warning', reason: 'NeverMatches' }]);
  },
);

it('accepts ordinary patterns [T24.3]', () => {
  expect(pathPatternWarnings(['envs/prod', 'modules/**/*.tf', '!**/*.md'])).toEqual([]);
});
