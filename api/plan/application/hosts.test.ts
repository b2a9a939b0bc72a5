import { expect, it } from 'vitest';
import { delayDnsProofs } from './hosts.js';

it("proves adjacent names after all their switches, and before a team's own step [O13.12]", () => {
  const traffic = [
    ['a-shop', 'external-dns-powerdns'],
    ['shop', 'dns-answer'],
    ['a-files', 'external-dns-route53'],
    ['files', 'dns-answer'],
    ['cache', 'purge'],
    ['a-api', 'external-dns-powerdns'],
    ['api', 'dns-answer'],
  ].map(([name, workflow]) => ({ name, workflowRef: { name: workflow } }));
  expect(delayDnsProofs(traffic).map(({ name }) => name)).toEqual([
    'a-shop',
    'a-files',
    'shop',
    'files',
    'cache',
    'a-api',
    'api',
  ]);
});
