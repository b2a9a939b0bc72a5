/** The bridge's version, in a ConfigMap that users may read without access to Deployments (O12.8). */
import { FIELD_MANAGER } from '../api/core/group.js';
import type { KubeClient } from './client.js';
import { isForbidden } from './error.js';

export const VERSION_CONFIG_MAP = 'drover-version';
const TYPE = { apiVersion: 'v1', kind: 'ConfigMap' };

/** The replica that started last wins. */
export async function publishBridgeVersion(
  kube: KubeClient,
  namespace: string,
  version: string,
): Promise<void> {
  const metadata = { namespace, name: VERSION_CONFIG_MAP };
  await kube.patch(
    { ...TYPE, ...metadata },
    { ...TYPE, metadata, data: { bridge: version } },
    { kind: 'apply', force: true, fieldManager: FIELD_MANAGER },
  );
}

/** Returns undefined if no bridge has published its version, or if the user may not read it. */
export async function readBridgeVersion(kube: KubeClient, namespace: string): Promise<string | undefined> {
  try {
    const found = await kube.get<{ data?: { bridge?: string } }>({
      ...TYPE,
      namespace,
      name: VERSION_CONFIG_MAP,
    });
    return found?.data?.bridge;
  } catch (error) {
    if (isForbidden(error)) return undefined;
    throw error;
  }
}
