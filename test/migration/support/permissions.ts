import type { KubeClient } from '../../../kube/client.js';
import { applyObject, readObjects } from '../../../local/apply.js';
import { localIdentities } from '../../../local/rbac.js';

/**
 * Until the next `up`, limits the bridge and the worker to the permissions that `deploy` grants their service accounts,
 * instead of administrator access.
 */
export async function restrictToDeployedRbac(kube: KubeClient): Promise<void> {
  const components = ['bridge', 'worker'] as const;
  for (const object of [...(await readObjects('deploy/rbac')), ...(await readObjects('deploy/migration'))]) {
    // Skip the example for a namespace that contains plans.
    if (object.metadata.namespace === 'shop') continue;
    const subjects = object.subjects as { name: string }[] | undefined;
    const users = components
      .filter((component) => subjects?.some(({ name }) => name === `drover-${component}`))
      .map((component) => ({ kind: 'User', name: localIdentities[component] }));
    await applyObject(kube, { ...object, ...(subjects && { subjects: [...subjects, ...users] }) });
  }
  for (const component of components)
    await kube.delete({
      apiVersion: 'rbac.authorization.k8s.io/v1',
      kind: 'ClusterRoleBinding',
      name: `drover-embedded-${component}`,
    });
}
