/** Crashes the bridge of the shared test stack at one exact write. */
import { onTestFinished } from 'vitest';
import type { KubeClient } from '../../kube/client.js';
import { poll } from '../support/poll.js';
import { servers } from '../support/servers.js';
import { kill } from '../support/stack-processes.js';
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
 * Kills the bridge while the API server holds the first matching write. The caller restarts it.
 *
 * @returns once writes are intercepted, a function that waits for the crash
 */
export async function crashBridgeAt(kube: KubeClient, point: CrashPoint): Promise<() => Promise<unknown>> {
  const state = { isInstalled: false, hasCrashed: false };
  onTestFinished(async () => void (await kube.delete(WEBHOOK)));
  const options = { folder: servers.dataDir, resources: [point.resource, 'configmaps'] };
  await installWriteInterceptor({ hub: kube }, options, async (write) => {
    state.isInstalled = true;
    if (state.hasCrashed || write.object.kind === PROBE.kind || !(await point.matches(write))) return true;
    await kill('bridge');
    state.hasCrashed = true;
    return point.write === 'stored';
  });
  await poll(async () => {
    await kube.create(PROBE, { dryRun: true });
    return state.isInstalled;
  });
  return () => poll(() => state.hasCrashed);
}
