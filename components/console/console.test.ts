import { describe, expect, it } from 'vitest';
import { readOptions } from '../../runtime/options/read-options.js';
import { listInvalidInputs } from './inputs.js';
import { findMissingPermissions } from './permissions.js';
import { CONSOLE } from './server/options.js';

describe('permissions [O10.8]', () => {
  const steer = { group: 'dr', resource: 'drplans', name: 'shop', verbs: ['steer', 'drill'] };
  const rule = { apiGroups: ['dr'], resources: ['drplans'], verbs: ['drill'] };
  it.each([
    [{}, true],
    [{ apiGroups: ['*'], resources: ['*'], verbs: ['*'] }, true],
    [{ resourceNames: ['shop'] }, true],
    [{ resourceNames: ['*'] }, false],
    [{ resources: ['drplans/status'] }, false],
    [{ apiGroups: [''] }, false],
    [{ verbs: ['get'] }, false],
  ])('a rule with %o grants it: %s', (change, isGranted) => {
    const access = { rules: [{ ...rule, ...change }], isIncomplete: false };
    expect(findMissingPermissions(access, [steer])).toEqual(isGranted ? [] : [steer]);
  });

  it('are left to the API server if its rules are incomplete', () => {
    expect(findMissingPermissions({ rules: [], isIncomplete: true }, [steer])).toEqual([]);
  });
});

it('requires every acknowledgement, and a name for every parameter [O10.8]', () => {
  const choices = ['A', 'B'].map((value) => ({ value, description: '' }));
  const inputs = [
    { name: 'acks', type: 'acknowledgements', isRequired: true, choices },
    { name: 'params', type: 'params', isRequired: false, names: [] },
  ] as never;
  const invalid = (values: object) => listInvalidInputs(inputs, values as never)[0]?.name;
  expect(invalid({ acks: ['B', 'A'], params: { a: '' } })).toBeUndefined();
  expect([{}, { acks: ['A'] }, { acks: ['A', 'B', 'C'] }, { acks: 'AB' }].map(invalid)).toEqual(
    Array(4).fill('acks'),
  );
  expect(invalid({ acks: ['A', 'B'], params: { '': 'lost' } })).toBe('params');
  expect(invalid({ acks: ['A', 'B'], other: 'x' })).toBe('other');
});

it.each([
  ['--sign-in link --host :: --url https://dr.example.com --session-key k', 'needs a loopback'],
  ['--sign-in link --url https://dr.example.com --session-key k', 'needs a loopback'],
  ['--url http://dr.example.com', 'an https URL without a path'],
  ['--url https://example.com/dr', 'an https URL without a path'],
  ['--host :: --url https://dr.example.com', '--session-key is missing'],
  ['--sign-in oidc', 'set --oidc-issuer'],
  ['--flow-groups apps', 'an API group with a dot'],
])('does not start with %s [O10.1]', (flags, problem) => {
  const read = readOptions(CONSOLE, ['--kubeconfig', 'k', ...flags.split(' ')], {});
  expect(read).toMatchObject({ kind: 'invalid', problems: [expect.stringContaining(problem)] });
});
