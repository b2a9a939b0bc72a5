/** Finds out whether the garbage collector would end pods along with a custom resource. It only reads. */
import { isForbidden } from '../../../../../kube/error.js';
import type { KubeObject } from '../../../../../kube/object.js';
import { listPages } from '../../../../../kube/pages.js';
import { readIfAllowed, type Reader } from '../losses/claims.js';
import { hasPodEnded } from './scaled-workloads.js';

/** Is also true if a permission is missing to rule it out, because the wait itself needs none. */
export async function mayOwnPods(resource: KubeObject, reader: Reader): Promise<boolean> {
  const { namespace } = resource.metadata;
  const visited = new Set<string>();
  async function mayBelong(object: KubeObject): Promise<boolean> {
    for (const { apiVersion, kind, name, uid } of object.metadata.ownerReferences ?? []) {
      if (uid === resource.metadata.uid) return true;
      if (visited.has(uid)) continue;
      visited.add(uid);
      const owner = await readIfAllowed({ apiVersion, kind, name, namespace }, reader);
      if (owner === undefined) continue;
      if (owner === 'forbidden' || (await mayBelong(owner))) return true;
    }
    return false;
  }
  const options = { namespace, signal: reader.signal };
  try {
    for await (const { items } of listPages<KubeObject>(
      reader.kube,
      { apiVersion: 'v1', kind: 'Pod' },
      options,
    ))
      for (const pod of items) if (!hasPodEnded(pod) && (await mayBelong(pod))) return true;
    return false;
  } catch (error) {
    if (isForbidden(error)) return true;
    throw error;
  }
}
