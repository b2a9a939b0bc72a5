import { TERRAFORM_API } from '../../../api/terraform/annotations.js';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import type { CachedRun, IacDeps } from '../types.js';

/** Gets a workspace from the cache. On a miss, reads it from the API server, because the cache may be stale. */
export async function findWorkspace(
  { caches, kube }: Pick<IacDeps, 'caches' | 'kube'>,
  namespace: string,
  name: string,
): Promise<Workspace | undefined> {
  const cached = caches.workspaces.get(namespace, name);
  if (cached !== undefined) return cached;
  const live = await getLiveWorkspace({ kube }, namespace, name);
  if (live !== undefined) caches.workspaces.learn(live);
  return live;
}

/** Reads a workspace from the API server. */
export const getLiveWorkspace = (
  { kube }: Pick<IacDeps, 'kube'>,
  namespace: string,
  name: string,
): Promise<Workspace | undefined> =>
  kube.get<Workspace>({ apiVersion: TERRAFORM_API, kind: 'Workspace', namespace, name });

/**
 * Reads a run from the API server. Returns undefined if it was deleted or replaced by another run with the same name.
 */
export async function getLiveTfRun(
  { kube }: Pick<IacDeps, 'kube'>,
  { metadata: { namespace = '', name, uid } }: Pick<CachedRun, 'metadata'>,
): Promise<CachedRun | undefined> {
  const live = await kube.get<CachedRun>({
    apiVersion: TERRAFORM_API,
    kind: 'TerraformRun',
    namespace,
    name,
  });
  return live?.metadata.uid === uid ? live : undefined;
}
