import { expect, it } from 'vitest';
import {
  keepAfterRun,
  listChangedInWorkspace,
  listInEffect,
  resolveKeptVariables,
  type AppliedRun,
  type KeptVariable,
} from './kept-variables.js';

const active = (value: string) => [{ key: 'active', value }];
const run = (more: object) =>
  ({ name: 'run', outcome: 'applied', variables: [], workspaceVariables: [], ...more }) as AppliedRun;
const of = (plan: string) => ({ plan, execution: { name: `${plan}-1` } });
const action = (plan: string, value: string, more = {}) =>
  run({ variables: active(value), recovery: { ...of(plan), role: 'apply', keepsVariables: true }, ...more });
const undo = (plan: string, more = {}, isWhole = true) =>
  run({ recovery: { ...of(plan), role: 'undo', variables: ['active'], isWhole }, ...more });
const play = (runs: AppliedRun[]) =>
  runs.reduce<KeptVariable[]>(keepAfterRun, []).filter(({ endedBy }) => !endedBy);
const over = action('over', 'true');
const backOnce = action('back', 'false', {
  recovery: { ...of('back'), role: 'apply', keepsVariables: false },
});
const rebuild = undo('back', { variables: active('true') });

it.each([
  ['an apply', [over], 'true'],
  ['an action without changes', [action('over', 'true', { outcome: 'unchanged' })], 'true'],
  ['a failed apply', [action('over', 'true', { outcome: 'partial' })], 'true'],
  ['an action that opts out', [run({ ...over, recovery: { ...over.recovery, keepsVariables: false } })], ''],
  ['an action that destroys', [action('over', 'true', { isDestroy: true })], ''],
  ['a whole destroy', [over, run({ isDestroy: true })], ''],
  ['a push', [over, run({})], 'true'],
  ['a manual run with the same value', [over, run({ variables: active('true') })], 'true'],
  ['a manual run with another value', [over, run({ variables: active('false') })], ''],
  [
    'that value in the environment',
    [over, run({ variables: [{ key: 'TF_VAR_active', value: 'no', variableType: 'environment' }] })],
    '',
  ],
  ['that value with targets', [over, run({ variables: active('false'), hasTargets: true })], 'true?'],
  [
    'targets that it does not change',
    [over, run({ variables: active('false'), hasTargets: true, outcome: 'unchanged' })],
    'true',
  ],
  ['an undo', [over, undo('over')], ''],
  ['a destroy with the same value', [over, undo('over', { variables: active('true'), isDestroy: true })], ''],
  ['a rollback with the same value', [over, undo('over', { variables: active('true') })], 'true'],
  ['a failed undo', [over, undo('over', { outcome: 'partial' })], 'true?'],
  ['a failed undo and a whole apply', [over, undo('over', { outcome: 'partial' }), run({})], 'true'],
  ['an undo with fewer targets', [over, undo('over', { hasTargets: true }, false)], 'true?'],
  ['two attempts and one undo', [over, action('over', 'again'), undo('over')], ''],
  ['two plans', [over, action('back', 'false')], 'false'],
  ['a failback that fails', [over, action('back', 'false', { outcome: 'partial' })], 'false?'],
  ['a failback with targets', [over, action('back', 'false', { hasTargets: true })], 'false?'],
  [
    'a failed failback and its undo',
    [over, action('back', 'false', { outcome: 'partial' }), undo('back')],
    'true',
  ],
  [
    'a failed and a whole failback',
    [over, action('back', 'false', { outcome: 'partial' }), action('back', 'false')],
    'false',
  ],
  ['a failback that opts out', [over, backOnce], ''],
  ['the rollback of that failback', [over, backOnce, rebuild], 'true'],
  ['the rollback of a destroy', [over, action('back', 'false', { isDestroy: true }), rebuild], 'true'],
  ['a rollback of that failback with another value', [over, backOnce, undo('back')], ''],
  ['the undo of the later plan', [over, action('back', 'false'), undo('back')], 'true'],
  ['the undo of the earlier plan', [over, action('back', 'false'), undo('over')], 'false'],
  ['another value after two plans', [over, action('back', 'false'), run({ variables: active('x') })], ''],
])('after %s, keeps what was applied last [T14.5]', (_, runs, kept) => {
  const shown = listInEffect(play(runs)).map(
    ({ variable, disputedBy }) => `${variable.value}${disputedBy ? '?' : ''}`,
  );
  expect(shown.join()).toBe(kept);
});

it("ends with a change of the workspace's own value, and of no other", () => {
  const kept = play([action('over', 'true', { workspaceVariables: active('false') })]);
  expect(listChangedInWorkspace(kept, [...active('false'), { key: 'size', value: '3' }])).toEqual([]);
  expect(listChangedInWorkspace(kept, active('no'))).toEqual(kept);
  expect(listChangedInWorkspace(kept, [])).toEqual(kept);
});

it('gives a pull request neither secrets nor environment variables', () => {
  const variables = [
    ...active('true'),
    { key: 'password', value: 'x', sensitive: true },
    { key: 'token', valueFrom: { secretKeyRef: { name: 's', key: 'k' } } },
    { key: 'REGION', value: 'south', variableType: 'environment' },
  ];
  const { inherited, uses } = resolveKeptVariables(play([run({ ...over, variables })]), {
    variables: [],
    isPullRequest: true,
  });
  expect(inherited).toEqual(active('true'));
  expect(uses.map(({ use }) => use)).toEqual(['Used', 'Omitted', 'Omitted', 'Omitted']);
});

it('outlives a new name of the ConfigMap that the workspace reads, but not a new key [T14.5]', () => {
  const from = (name: string, key: string) => [
    { key: 'active', valueFrom: { configMapKeyRef: { name, key } } },
  ];
  const kept = play([action('over', 'true', { workspaceVariables: from('vars-a1', 'active') })]);
  expect(listChangedInWorkspace(kept, from('vars-b2', 'active'))).toEqual([]);
  expect(listChangedInWorkspace(kept, from('vars-a1', 'standby'))).toEqual(kept);
});
