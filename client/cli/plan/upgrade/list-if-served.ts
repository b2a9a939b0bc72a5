import type { KubeClient } from '../../../../kube/client.js';
import { isKindNotFound } from '../../../../kube/error.js';

/** The CRDs of a system that is not used may not be installed. */
export async function listIfServed<T>(
  kube: Pick<KubeClient, 'list'>,
  type: { apiVersion: string; kind: string },
): Promise<T[]> {
  try {
    return (await kube.list<T>(type)).items;
  } catch (error) {
    if (isKindNotFound(error)) return [];
    throw error;
  }
}
