import { expect, it } from 'vitest';
import { migrationExitCode } from './watch.js';

it.each([
  ['True', 0],
  ['False', 1],
])('a Completed migration whose ResourceCleaned is %s exits with %i [M7.2]', (status, code) => {
  const conditions = [{ type: 'ResourceCleaned', status }];
  expect(migrationExitCode({ status: { phase: 'Completed', conditions } } as never)).toBe(code);
});
