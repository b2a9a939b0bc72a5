/** The bridge's version and cluster ID, in a ConfigMap for users who may not read Deployments and Namespaces (O12.8). */
import { FIELD_MANAGER } from '../../api/core/group.js';
import type { KubeClient } from '../../kube/client.js';
import { ignoring, isForbidden } from '../../kube/error.js';

export const VERSION_CONFIG_MAP = 'drover-version';
const TYPE = { apiVersion: 'v1', kind: 'ConfigMap' };

interface Published {
  /** The version. */
  bridge?: string;
  cluster?: string;
}

/** The replica that started last wins. */
export async function publishBridgeInfo(
  kube: KubeClient,
  namespace: string,
  data: Required<Published>,
): Promise<void> {
  const metadata = { namespace, name: VERSION_CONFIG_MAP };
  await kube.patch(
    { ...TYPE, ...metadata },
    { ...TYPE, metadata, data },
    { kind: 'apply', force: true, fieldManager: FIELD_MANAGER },
  );
}

/** Returns undefined if no bridge has published it, or if the user may not read it. */
export async function readBridgeInfo(kube: KubeClient, namespace: string): Promise<Published | undefined> {
  const found = await kube
    .get<{ data?: Published }>({ ...TYPE, namespace, name: VERSION_CONFIG_MAP })
    .catch(ignoring(isForbidden));
  return found?.data;
}
