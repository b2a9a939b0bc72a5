/**
 * While the bridge is down, nothing is admitted unvalidated, but deletes, cancellations and status writes still work.
 */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { ANNOTATIONS, API_VERSION } from '../../api/core/group.js';
import type { Kind } from '../../api/core/group.js';
import { findServingBridge } from '../../client/cli/core/serving-bridge.js';
import { lookupPrograms } from '../../local/index.js';
import { drover } from '../support/drover.js';
import { startRecorder } from '../support/recorder.js';
import type { Recorder } from '../support/recorder.js';
import { servers } from '../support/servers.js';
import { http, openStack, poll, unique } from '../support/stack.js';
import type { Stack } from '../support/stack.js';
import { restartDeadComponents, kill, repairStack } from '../support/stack-processes.js';

let stack: Stack;
let recorder: Recorder;
beforeAll(async () => {
  [stack, recorder] = await Promise.all([openStack('away'), startRecorder()]);
});
afterEach(repairStack);
afterAll(async () => {
  await recorder.close();
  await stack.close();
});

const key = (kind: Kind, name: string) => ({
  apiVersion: API_VERSION,
  kind,
  namespace: stack.namespace,
  name,
});

it('rejects creates but allows everything else while the bridge is down, and recovers after up [S5.56]', async () => {
  const [name, spare] = [unique('away'), unique('spare')];
  await stack.simplePlan(name, [http('a', `${recorder.url}/${name}?delay=4000`)]);
  await stack.simplePlan(spare, [http('a', `${recorder.url}/${spare}`)]);
  const execution = await stack.execute(name);
  await stack.until(execution, (now) => now.status?.phase === 'Running');

  // The check that uninstall uses, ignoring the bridge's claim on the cluster ID.
  const serving = (): Promise<string | undefined> => findServingBridge(stack.kube, { claimLivesMs: 0 });
  expect(await serving()).toBe('a bridge is serving the admission webhooks');
  await kill('bridge');
  expect(await serving()).toBeUndefined();
  expect(await drover('doctor', '--kubeconfig', servers.kubeconfig)).toMatchObject({
    code: 3,
    out: expect.stringMatching(
      / webhooks +the API server cannot call them, so Drover objects cannot be created or updated: .*\n +check that a bridge is ready/,
    ) as string,
  });
  const unavailable = /failed calling webhook/;
  await expect(stack.workflow(unique('new'), { actions: [http('a', 'http://x/')] })).rejects.toThrow(
    unavailable,
  );
  await expect(stack.execute(spare)).rejects.toThrow(unavailable);
  const changed = stack.kube.patch(key('DRPlan', spare), { spec: { description: 'x' } }, { kind: 'merge' });
  await expect(changed).rejects.toThrow(unavailable);
  // A stamp cannot be forged while the webhook is unavailable.
  const forged = { metadata: { annotations: { [ANNOTATIONS.requestedBy]: 'root' } } };
  const executionKey = key('DRPlanExecution', execution.metadata.name);
  await expect(stack.kube.patch(executionKey, forged, { kind: 'merge' })).rejects.toThrow(unavailable);

  await stack.kube.patch(
    key('DRPlan', spare),
    { status: { lastExecutionRef: 'x' } },
    { kind: 'merge', subresource: 'status' },
  );
  await stack.kube.patch(key('DRPlan', spare), { metadata: { labels: { a: 'b' } } }, { kind: 'merge' });
  await stack.kube.patch(
    executionKey,
    { metadata: { annotations: { [ANNOTATIONS.cancel]: 'true' } } },
    { kind: 'merge' },
  );
  expect(await stack.kube.delete(key('DRPlan', spare))).toBe(true);
  expect(await stack.kube.delete(key('DRWorkflow', spare))).toBe(true);

  await restartDeadComponents();
  const ended = await stack.ended(execution);
  expect(['Cancelled', 'Succeeded']).toContain(ended.status?.phase);
  await stack.simplePlan(unique('back'), [http('a', 'http://x/')]);
});

it('deletes a namespace while the bridge is down [S5.56]', async () => {
  const terminating = await openStack('away-going');
  await terminating.simplePlan('p', [http('a', 'http://x/')]);
  await kill('bridge');
  await terminating.close();
  const gone = await poll(
    () => stack.kube.get({ apiVersion: 'v1', kind: 'Namespace', name: terminating.namespace }),
    (namespace) => namespace === undefined,
  );
  expect(gone).toBeUndefined();
  await restartDeadComponents();
});

it('shows a rejection message unchanged in kubectl', async () => {
  const { found } = await lookupPrograms(['kubectl'], process.env);
  const manifest = JSON.stringify({
    apiVersion: API_VERSION,
    kind: 'DRWorkflow',
    metadata: { name: 'x', namespace: stack.namespace },
    spec: { actions: [{ name: 'a', type: 'HTTP', http: { url: 'http://x/' }, hookType: 'Magic' }] },
  });
  const kubectl = promisify(execFile)(found.kubectl?.path ?? 'kubectl', [
    '--kubeconfig',
    servers.kubeconfig,
    'create',
    '-f',
    '-',
  ]);
  kubectl.child.stdin?.end(manifest);
  const { stderr } = (await kubectl.catch((error: unknown) => error)) as { stderr: string };
  expect(stderr).toContain(
    'The DRWorkflow "x" is invalid: spec.actions[0].hookType: is "Magic"; must be one of pre-install, ',
  );
});
