import type { KubeClient } from '../../kube/client.js';
import { isConflict } from '../../kube/error.js';
import type { KubeMeta } from '../../kube/object.js';

/**
 * Deletes an object only if it still has the given UID and resourceVersion.
 *
 * @returns false if the object was modified, replaced or already deleted
 */
export async function deleteIfUnchanged(
  kube: Pick<KubeClient, 'delete'>,
  type: { apiVersion: string; kind: string },
  { name, namespace, uid, resourceVersion }: Pick<KubeMeta, 'name' | 'namespace' | 'resourceVersion' | 'uid'>,
): Promise<boolean> {
  if (uid === undefined || resourceVersion === undefined) return false;
  try {
    return await kube.delete(
      { ...type, name, ...(namespace !== undefined && { namespace }) },
      { uid, resourceVersion, propagationPolicy: 'Background' },
    );
  } catch (error) {
    if (isConflict(error)) return false;
    throw error;
  }
}
