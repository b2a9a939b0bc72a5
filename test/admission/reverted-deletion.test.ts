/**
 * The target of a revert owns the data that the revert restores, so it is kept until the revert ends, with or without
 * admission.
 */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ANNOTATIONS, API_VERSION } from '../../api/core/group.js';
import type { DRPlanExecution } from '../../api/plan/types.js';
import type { KubeObject } from '../../kube/object.js';
import { startRecorder } from '../support/recorder.js';
import type { Recorder } from '../support/recorder.js';
import { http, openStack, poll, unique } from '../support/stack.js';
import type { Stack } from '../support/stack.js';

let admitted: Stack;
let unadmitted: Stack;
let recorder: Recorder;
beforeAll(async () => {
  [admitted, unadmitted, recorder] = await Promise.all([
    openStack('held'),
    openStack('held-by-finalizer', { admission: 'disabled' }),
    startRecorder(),
  ]);
});
afterAll(async () => {
  await recorder.close();
  await Promise.all([admitted.close(), unadmitted.close()]);
});

const keyOf = ({ metadata: { name, namespace = '' } }: DRPlanExecution) => ({
  apiVersion: API_VERSION,
  kind: 'DRPlanExecution',
  namespace,
  name,
});
const configMap = (stack: Stack, name: string) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  namespace: stack.namespace,
  name,
});
const readData = async (stack: Stack, name: string) =>
  (await stack.kube.get<KubeObject & { data?: Record<string, string> }>(configMap(stack, name)))?.data;

/**
 * Runs an execution that changes a ConfigMap, then starts a revert whose first step is an HTTP call that takes `delay`
 * ms.
 */
async function startSlowRevert(stack: Stack, delay: number) {
  const name = unique('target');
  await stack.create({
    ...configMap(stack, name),
    metadata: { name, namespace: stack.namespace },
    data: { site: 'a' },
  });
  const manifest = `apiVersion: v1\nkind: ConfigMap\nmetadata: {name: ${name}}\ndata: {site: b}\n`;
  const rollback = { type: 'HTTP' as const, http: { url: `${recorder.url}/${name}?delay=${delay}` } };
  await stack.simplePlan(name, [
    { name: 'change', type: 'KubernetesResource', resource: { operation: 'Apply', manifest } },
    http('call', `${recorder.url}/${name}`, { rollback }),
  ]);
  const target = await stack.ended(await stack.execute(name));
  expect(target.status).toMatchObject({ phase: 'Succeeded' });
  expect(await readData(stack, name)).toEqual({ site: 'b' });
  const revert = await stack.revert(target);
  await stack.until(revert, ({ status }) => status?.phase === 'Running');
  return { name, target, revert };
}

it('rejects deleting an execution that is being reverted [S5.18]', async () => {
  const { target, revert, name } = await startSlowRevert(admitted, 2000);
  await expect(admitted.kube.delete(keyOf(target))).rejects.toThrow(
    `DRPlanExecution "${admitted.namespace}/${target.metadata.name}" is being reverted by execution "${revert.metadata.name}"`,
  );
  expect((await admitted.ended(revert)).status).toMatchObject({ phase: 'Succeeded' });
  expect(await readData(admitted, name)).toEqual({ site: 'a' });
  expect(await admitted.kube.delete(keyOf(target))).toBe(true);
});

it('holds the execution with a finalizer until the revert finishes if admission is disabled [S5.18]', async () => {
  const { target, revert, name } = await startSlowRevert(unadmitted, 2000);
  await unadmitted.kube.delete(keyOf(target));
  const ended = await unadmitted.ended(revert);
  expect(ended.status).toMatchObject({ phase: 'Succeeded' });
  expect(await readData(unadmitted, name)).toEqual({ site: 'a' });
  await poll(
    () => unadmitted.kube.get(keyOf(target)),
    (found) => found === undefined,
  );
});

it('lets a user force the deletion, and explains how in an Event', async () => {
  const { target, revert } = await startSlowRevert(unadmitted, 30_000);
  await unadmitted.kube.delete(keyOf(target));
  const events = await poll(
    () =>
      unadmitted.kube.list<KubeObject & { reason: string; note: string; regarding: { name: string } }>(
        { apiVersion: 'events.k8s.io/v1', kind: 'Event' },
        { namespace: unadmitted.namespace },
      ),
    ({ items }) =>
      items.some(
        ({ reason, regarding }) => reason === 'DeletionHeld' && regarding.name === target.metadata.name,
      ),
  );
  expect(events.items.find(({ reason }) => reason === 'DeletionHeld')?.note).toContain(
    ANNOTATIONS.forceDelete,
  );
  await unadmitted.kube.patch(
    keyOf(target),
    { metadata: { annotations: { [ANNOTATIONS.forceDelete]: 'true' } } },
    { kind: 'merge' },
  );
  await poll(
    () => unadmitted.kube.get(keyOf(target)),
    (found) => found === undefined,
  );
  await unadmitted.kube.delete(keyOf(revert));
});

it('deletes a namespace that has a running revert and its target', async () => {
  const terminating = await openStack('held-going');
  await startSlowRevert(terminating, 30_000);
  await terminating.close();
  const gone = await poll(
    () => admitted.kube.get({ apiVersion: 'v1', kind: 'Namespace', name: terminating.namespace }),
    (namespace) => namespace === undefined,
  );
  expect(gone).toBeUndefined();
});
