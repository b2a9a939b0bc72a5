import type { KubeClient } from './client.js';

/** Whether a namespace is being deleted, or is gone. */
export async function isNamespaceTerminating(
  kube: KubeClient,
  name: string,
  options?: { timeoutMs: number },
): Promise<boolean> {
  const namespace = await kube.get({ apiVersion: 'v1', kind: 'Namespace', name }, options);
  return namespace === undefined || namespace.metadata.deletionTimestamp !== undefined;
}
