import { expect, it } from 'vitest';
import { injectFlowFaults } from './main.js';

it('[F10.1] no effect is repeated after 24 faults', { timeout: 600_000 }, async () => {
  expect(await injectFlowFaults('--at statements --faults 24 --strikes 2 --journeys 2'.split(' '))).toBe(0);
});
