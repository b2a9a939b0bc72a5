import type { KubeClient } from './client.js';
import type { KubeObject } from './object.js';

/**
 * Reads the UID of the kube-system namespace, which identifies a cluster for its whole lifetime.
 *
 * @throws Error if the namespace cannot be read.
 */
export async function readClusterUid(kube: KubeClient): Promise<string> {
  const namespace = await kube.get<KubeObject>({ apiVersion: 'v1', kind: 'Namespace', name: 'kube-system' });
  if (namespace?.metadata.uid === undefined)
    throw new Error('namespace kube-system not found in the cluster');
  return namespace.metadata.uid;
}
