import { expect, it } from 'vitest';
import type { RunIdentity } from '../../../workflows/plan/contract.js';
import { appendConsoleLink } from './activities.js';

const PAGES = 'https://dr.example.com/objects/dr.bkbcs.tencent.com';

it.each([
  ['shop-x7k2p', 'https://dr.example.com', `failed\n${PAGES}/drplanexecutions/shop/shop-x7k2p`],
  ['', 'https://dr.example.com', `failed\n${PAGES}/drplans/plans/failover`],
  ['shop-x7k2p', undefined, 'failed'],
])('links the summary of run "%s" to the console at %s', (name, consoleUrl, expected) => {
  const run = { namespace: 'shop', name, plan: { namespace: 'plans', name: 'failover' } } as RunIdentity;
  expect(appendConsoleLink({ summary: 'failed', run }, consoleUrl)).toBe(expected);
});
