import { TERRAFORM_API } from '../../../api/terraform/annotations.js';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import type { CachedRun, IacDeps } from '../types.js';

/** A workspace from the cache, or from the API server where the cache lacks it: it may be behind. */
export async function findWorkspace(
  { caches, kube }: Pick<IacDeps, 'caches' | 'kube'>,
  namespace: string,
  name: string,
): Promise<Workspace | undefined> {
  const cached = caches.workspaces.get(namespace, name);
  if (cached !== undefined) return cached;
  const live = await liveWorkspace({ kube }, namespace, name);
  if (live !== undefined) caches.workspaces.learn(live);
  return live;
}

/** A workspace as it is stored now. */
export const liveWorkspace = (
  { kube }: Pick<IacDeps, 'kube'>,
  namespace: string,
  name: string,
): Promise<Workspace | undefined> =>
  kube.get<Workspace>({ apiVersion: TERRAFORM_API, kind: 'Workspace', namespace, name });

/** A run as it is stored now; undefined where it is gone, or another one has its name. */
export async function liveRun(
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
