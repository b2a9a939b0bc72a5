/** Crashes the bridge of the shared test stack at one exact write. */
import { onTestFinished } from 'vitest';
import { keyOf, type KubeClient } from '../../kube/client.js';
import { poll, pollFor } from '../support/poll.js';
import { servers } from '../support/servers.js';
import { freeze, kill } from '../support/stack-processes.js';
import { installWriteInterceptor } from './write-interceptor.js';
import type { InterceptedWrite } from './write-interceptor.js';

export interface CrashPoint {
  /** As in a webhook rule, such as `drplans/status`. */
  resource: string;
  matches: (write: InterceptedWrite) => boolean | Promise<boolean>;
  /** Whether the API server stores the write that the dead bridge sent. */
  write: 'stored' | 'lost';
}

const PROBE = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'probe', namespace: 'default' } };
const WEBHOOK = {
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind: 'ValidatingWebhookConfiguration',
  name: 'tripwire',
};

/**
 * Kills the bridge before it can read the response to the first matching write. The caller restarts it.
 *
 * @returns once writes are intercepted, a function that waits for the write and completes the crash
 */
export async function crashBridgeAt(kube: KubeClient, point: CrashPoint): Promise<() => Promise<unknown>> {
  const state: { isInstalled: boolean; held?: InterceptedWrite } = { isInstalled: false };
  onTestFinished(async () => void (await kube.delete(WEBHOOK)));
  const options = { folder: servers.dataDir, resources: [point.resource, 'configmaps'] };
  await installWriteInterceptor({ hub: kube }, options, async (write) => {
    state.isInstalled = true;
    if (state.held || write.object.kind === PROBE.kind || !(await point.matches(write))) return true;
    // The API server abandons the request of a client that has died.
    await (point.write === 'stored' ? freeze('bridge') : kill('bridge'));
    state.held = write;
    return point.write === 'stored';
  });
  await poll(async () => {
    await kube.create(PROBE, { dryRun: true });
    return state.isInstalled;
  });
  return async () => {
    const write = await pollFor('the write at which the bridge crashes', () => state.held);
    if (point.write === 'stored') await killBridgeAfter(kube, write);
  };
}

async function killBridgeAfter(kube: KubeClient, { object, previous }: InterceptedWrite): Promise<void> {
  await poll(
    () => kube.get(keyOf(object)),
    (stored) => stored?.metadata.resourceVersion !== previous?.metadata.resourceVersion,
  );
  await kill('bridge');
}
