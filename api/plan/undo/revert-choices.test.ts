import { expect, it } from 'vitest';
import { passChoicesOn, resolveRevertChoices } from './revert-choices.js';

const runOf = (...names: string[]) => {
  const actionStatuses = names.map((name) => ({ name, type: 'KubernetesResource' }));
  const workflowExecutions = [{ workflowRef: { name: 'w' }, actionStatuses }];
  return { status: { stageStatuses: [{ name: 's', workflowExecutions }] } };
};

it.each([
  ['stop', ['stop']],
  ['0/0/0', ['0/0/0']],
  ['0/0/2', ['s/w/start']],
  ['added', undefined],
  ['0/0/1', undefined],
  ['removed', ['removed']],
  ['*', ['*']],
])('passes the skip of %s on to an attempt of an edited plan [S5.63]', (entry, expected) => {
  const [target, attempt] = [runOf('stop', 'added', 'start'), runOf('stop', 'start', 'removed')];
  expect(passChoicesOn({ skipActions: [entry] }, target, [attempt]).skipActions).toEqual(expected);
});

it('accepts an action that only an attempt has, but no unknown one [S5.63]', () => {
  const resolve = (entry: string) =>
    resolveRevertChoices({ skipActions: [entry] }, runOf('stop').status.stageStatuses, [runOf('removed')]);
  expect(resolve('removed')).toEqual({ choices: {}, problems: [] });
  expect(resolve('remove').problems).toHaveLength(1);
});
