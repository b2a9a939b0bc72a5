import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { servers } from '../support/servers.js';
import { http, openStack, poll, type Stack } from '../support/stack.js';

let stack: Stack;
let recorder: Recorder;
beforeAll(async () => {
  [stack, recorder] = await Promise.all([openStack('reset'), startRecorder()]);
});
afterAll(() => Promise.all([recorder.close(), stack.close()]));

it('follows a run that was reset in Temporal, whose effects keep their keys [S5.43]', async () => {
  const names = ['first', 'second'];
  for (const name of names)
    await stack.workflow(name, { actions: [http(name, `${recorder.url}/${name}?held`)] });
  await stack.plan('p', { stages: names.map((name) => ({ name, workflows: [{ workflowRef: { name } }] })) });
  const run = await stack.execute('p');
  recorder.release('/first');
  await poll(() => recorder.of('/second').length > 0);
  const before = await stack.until(run, ({ status }) => status?.stageStatuses?.[0].phase === 'Succeeded');
  const { workflowId, runId } = before.status.temporal;

  await promisify(execFile)(servers.endpoints.temporalCli ?? 'temporal', [
    ...`workflow reset --workflow-id ${workflowId} --type FirstWorkflowTask --reason test`.split(' '),
    ...`--address ${servers.temporal} --namespace ${servers.temporalNamespace}`.split(' '),
  ]);
  await stack.until(run, ({ status }) => status.temporal.runId !== runId);
  recorder.release('/second');
  const { status } = await stack.ended(run);
  expect([status.phase, ...status.stageStatuses.map(({ phase }) => phase)], status.message).toEqual(
    Array(3).fill('Succeeded'),
  );
  const keys = recorder.of('/first').map(({ key }) => key);
  expect(keys).toEqual([expect.any(String), keys[0]]);
});
