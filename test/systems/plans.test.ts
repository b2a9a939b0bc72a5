/** DR plans end to end: a run with its revert, and a run that survives a crash. */
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { restartDeadComponents, kill, repairStack } from '../support/stack-processes.js';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { condition, http, openStack, poll, type Stack } from '../support/stack.js';
import { checkCases } from '../verdicts/model/check.js';

let stack: Stack;
let recorder: Recorder;
beforeAll(async () => {
  [stack, recorder] = await Promise.all([openStack('plans'), startRecorder()]);
});
afterEach(repairStack);
afterAll(() => Promise.all([recorder.close(), stack.close()]));

it('a plan changes an object, and its revert restores the object', async () => {
  const key = { apiVersion: 'v1', kind: 'ConfigMap', namespace: stack.namespace, name: 'site' };
  const site = async () => (await stack.kube.get<{ data: { active: string } }>(key))?.data.active;
  const manifest = (active: string) =>
    JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'site' }, data: { active } });
  await stack.apply(manifest('east'));
  await stack.simplePlan('switch', [
    {
      name: 'switch',
      type: 'KubernetesResource',
      resource: { operation: 'Apply', manifest: manifest('west') },
    },
  ]);

  const execution = await stack.ended(await stack.execute('switch'));
  expect(execution.status?.phase).toBe('Succeeded');
  expect(await site()).toBe('west');

  const revert = await stack.ended(await stack.revert(execution));
  expect(condition(revert, 'FullyReverted')?.status).toBe('True');
  expect(await site()).toBe('east');
});

it('every claim in a few generated cases matches what the targets recorded', async () => {
  expect(await checkCases(0, 4)).toEqual([]);
}, 600_000);

it('a run continues after bridge and worker are killed, and has each effect once [S5.53]', async () => {
  const steps = ['first', 'second', 'third'];
  await stack.simplePlan(
    'crash',
    steps.map((step) => http(step, `${recorder.url}/${step}?delay=700`)),
  );
  const execution = await stack.execute('crash');
  await poll(
    () => Promise.resolve(recorder.of('/second').length),
    (count) => count > 0,
  );
  await kill('bridge', 'worker');
  await restartDeadComponents();

  expect((await stack.ended(execution)).status?.phase).toBe('Succeeded');
  expect(steps.map((step) => recorder.effects(`/${step}`))).toEqual([1, 1, 1]);
});
