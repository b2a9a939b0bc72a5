import { expect, it } from 'vitest';
import { injectMigrationFaults } from './main.js';

it('a kill after each step leaves every cluster on one hub [M10.1]', { timeout: 600_000 }, async () => {
  expect(await injectMigrationFaults('--sides after --rounds 0'.split(' '))).toBe(0);
});
