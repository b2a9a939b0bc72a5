import { expect, it } from 'vitest';
import { listEarlierValues } from '../kept-variables.js';
import { isUnderTarget, listAlsoPending, listUnnamedDestroys } from './destroy-guard.js';

const change = (address: string, action = 'delete', more = {}) => ({
  address,
  shown: address,
  action,
  ...more,
});
const addressesOf = (changes: { address: string }[]) => changes.map(({ address }) => address);

it.each([
  ['a.db', 'a.db', true],
  ['a.db[0]', 'a.db', true],
  ['module.site["x"].a.db', 'module.site', true],
  ['a.db_backup', 'a.db', false],
  ['a.db[10]', 'a.db[1]', false],
])('%s is under the target %s: %s [T14.10]', (address, target, expected) => {
  expect(isUnderTarget(address, [target])).toBe(expected);
});

it('needs no consent for what is named, tainted or created by the undone action [T14.10]', () => {
  const resources = [
    ...['a.accepted', 'a.created', 'a.target', 'a.other'].map((address) => change(address)),
    change('a.tainted', 'replace', { reason: 'replace_because_tainted' }),
  ];
  const guard = { accepted: ['a.accepted'], created: ['a.created'] };
  expect(addressesOf(listUnnamedDestroys({ resources }, guard, ['a.target']))).toEqual(['a.other']);
});

it('lets an action destroy a resource whose replacement is pending, but not replace it [T14.10]', () => {
  const earlier = { resources: [change('a.standby', 'replace'), change('a.db', 'replace')] };
  expect(addressesOf(listAlsoPending([change('a.standby'), change('a.db', 'replace')], earlier))).toEqual([
    'a.db',
  ]);
});

it('compares the retry of a failback with the value of the failover [T14.10]', () => {
  const active = (value: string) => ({ key: 'active', value });
  const specs = { workspace: {}, run: { variables: [active('false')] } };
  const kept = [
    { plan: 'failover', variable: active('true') },
    { plan: 'failback', variable: active('false') },
  ];
  expect(listEarlierValues(['active'], { specs, lastApply: specs, kept, plan: 'failback' })).toEqual([
    [active('true')],
  ]);
});
