/** Objects that are in use cannot be deleted by mistake, but a namespace can always be deleted. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { API_VERSION } from '../../api/core/group.js';
import type { Kind } from '../../api/core/group.js';
import { startRecorder } from '../support/recorder.js';
import type { Recorder } from '../support/recorder.js';
import { http, openStack, poll, unique } from '../support/stack.js';
import type { Stack } from '../support/stack.js';

let stack: Stack;
let other: Stack;
let recorder: Recorder;
beforeAll(async () => {
  [stack, other, recorder] = await Promise.all([openStack('del'), openStack('del-other'), startRecorder()]);
});
afterAll(async () => {
  await recorder.close();
  await Promise.all([stack.close(), other.close()]);
});

const remove = (from: Stack, kind: Kind, name: string): Promise<boolean> =>
  from.kube.delete({ apiVersion: API_VERSION, kind, namespace: from.namespace, name });

it('rejects deleting a workflow that a plan uses, even from another namespace [S5.37]', async () => {
  const name = unique('used');
  await stack.workflow(name, { actions: [http('a', `${recorder.url}/${name}`)] });
  const workflows = [{ workflowRef: { name, namespace: stack.namespace } }];
  await other.plan(name, { stages: [{ name: 's', workflows }] });
  await expect(remove(stack, 'DRWorkflow', name)).rejects.toThrow(
    `DRWorkflow "${stack.namespace}/${name}" is used by DRPlan "${other.namespace}/${name}"`,
  );
  await remove(other, 'DRPlan', name);
  // No wait is needed, because the bridge checks the API server in case its cache is stale.
  expect(await remove(stack, 'DRWorkflow', name)).toBe(true);
});

it('rejects deleting a plan that has a running execution [S5.37]', async () => {
  const name = unique('runs');
  await stack.simplePlan(name, [http('a', `${recorder.url}/${name}?held`)]);
  const execution = await stack.execute(name);
  await stack.until(execution, (now) => now.status?.phase === 'Running');
  await expect(remove(stack, 'DRPlan', name)).rejects.toThrow(
    `DRPlan "${stack.namespace}/${name}" is in use: execution "${execution.metadata.name}" is Running`,
  );
  recorder.release(`/${name}`);
  await stack.ended(execution);
  expect(await remove(stack, 'DRPlan', name)).toBe(true);
});

it('deletes a namespace that has objects in use and running executions [S5.38]', async () => {
  const terminating = await openStack('going');
  const name = unique('gone');
  await terminating.simplePlan(name, [http('a', `${recorder.url}/${name}?delay=30000`)]);
  const execution = await terminating.execute(name);
  await terminating.until(execution, (now) => now.status?.phase === 'Running');
  await terminating.close();
  const gone = await poll(
    () => stack.kube.get({ apiVersion: 'v1', kind: 'Namespace', name: terminating.namespace }),
    (namespace) => namespace === undefined,
  );
  expect(gone).toBeUndefined();
});
