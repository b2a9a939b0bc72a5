/** Ownership of operation Jobs, on a real API server with its garbage collector (T7.2). */
import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { buildOperationJob } from '../../activities/terraform/job.js';
import { IAC_ANNOTATIONS, TERRAFORM_API } from '../../api/terraform/annotations.js';
import { jobName } from '../../api/terraform/operation/terms.js';
import type { RunPin } from '../../api/terraform/run-pin.js';
import type { KubeObject } from '../../kube/object.js';
import { openStack, poll } from '../support/stack.js';
import type { Stack } from '../support/stack.js';

let stack: Stack;
beforeAll(async () => {
  stack = await openStack('tf-jobs', { admission: 'disabled' });
});
afterAll(() => stack.close());

it('force-deleting a run deletes its plan Job but keeps its apply Job [T7.2]', async () => {
  const { kube, namespace } = stack;
  const key = { apiVersion: TERRAFORM_API, kind: 'TerraformRun', namespace, name: 'run' };
  const created = await kube.create<KubeObject>({
    apiVersion: TERRAFORM_API,
    kind: 'TerraformRun',
    metadata: { name: 'run', namespace, annotations: { [IAC_ANNOTATIONS.forceDelete]: 'true' } },
    spec: { workspaceRef: { name: 'network' } },
  });
  const run = created.metadata.uid ?? '';
  const pin: RunPin = {
    run,
    workspace: randomUUID(),
    namespace,
    runName: 'run',
    workspaceName: 'network',
    type: 'plan_and_apply',
    isDestroy: false,
    isReconcile: false,
    targets: [],
    replace: [],
    engine: { name: 'terraform', version: 'latest' },
    workdir: '',
    executionMode: 'k8s',
    planTimeoutMs: 60_000,
    applyTimeoutMs: 60_000,
    specs: {
      workspace: { configuration: {}, job: { image: 'engine:1' }, serviceAccountName: 'default' },
      run: { workspaceRef: { name: 'network' } },
      remoteData: [],
    },
  };
  const [plan, apply] = [`${run}-plan-1`, `${run}-apply`];
  for (const operation of [plan, apply])
    await kube.create(await buildOperationJob(pin, operation, { address: { url: 'http://127.0.0.1:1' } }));
  const getJob = (operation: string) =>
    kube.get<KubeObject>({ apiVersion: 'batch/v1', kind: 'Job', namespace, name: jobName(operation) });
  await kube.delete(key);
  await poll(
    () => kube.get(key),
    (now) => now === undefined,
  );
  // Once the plan Job is collected, the garbage collector has processed this run's dependents.
  await poll(
    () => getJob(plan),
    (now) => now === undefined || now.metadata.deletionTimestamp !== undefined,
  );
  const left = await getJob(apply);
  expect(left?.metadata).toMatchObject({ name: jobName(apply) });
  expect(left?.metadata.deletionTimestamp).toBeUndefined();
});
