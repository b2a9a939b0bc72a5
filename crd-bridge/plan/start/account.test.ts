import { expect, it } from 'vitest';
import { resolvePlanServiceAccount } from './account.js';
import { StartRejectedError } from '../../../api/plan/runs/start-rejected.js';

const plan = (serviceAccountName?: string) => ({ name: 'p', spec: { serviceAccountName } });
const settings = { controllerIdentity: false };

it('uses the account of the plan, then the default account, then the controller identity if allowed [S1.5]', () => {
  expect(resolvePlanServiceAccount(plan('own'), { ...settings, defaultServiceAccount: 'default' })).toBe(
    'own',
  );
  expect(resolvePlanServiceAccount(plan(), { ...settings, defaultServiceAccount: 'default' })).toBe(
    'default',
  );
  expect(resolvePlanServiceAccount(plan(), { controllerIdentity: true })).toBeUndefined();
  expect(() => resolvePlanServiceAccount(plan(), settings)).toThrow(StartRejectedError);
});

it('uses the account of the target run for a revert, even if the plan has changed', () => {
  expect(resolvePlanServiceAccount(plan('new'), settings, { serviceAccountName: 'old' })).toBe('old');
  expect(resolvePlanServiceAccount(plan('new'), settings, {})).toBe('new');
});

it.each([
  '',
  ' ',
  '\t',
  'a b',
  'Upper',
  'a:b',
  'a/b',
  '../a',
  'a\nb',
  'a..b',
  '-a',
  '{{ .params.x }}',
  'a'.repeat(254),
])('rejects the account name %j, regardless of the settings [SEC1]', (name) => {
  const permissive = { controllerIdentity: true, defaultServiceAccount: 'default' };
  expect(() => resolvePlanServiceAccount(plan(name), permissive)).toThrow(StartRejectedError);
  expect(() => resolvePlanServiceAccount(plan(), permissive, { serviceAccountName: name })).toThrow(
    StartRejectedError,
  );
});
