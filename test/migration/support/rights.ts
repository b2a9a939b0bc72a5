import type { KubeClient } from '../../../kube/client.js';
import { applyObject, readObjects } from '../../../local/apply.js';
import { identities } from '../../../local/rbac.js';

/**
 * Until the next `up`, limits the bridge and the worker to the permissions that `deploy` grants their service accounts,
 * instead of administrator access.
 */
export async function restrictRights(kube: KubeClient): Promise<void> {
  const programs = ['bridge', 'worker'] as const;
  for (const object of [...(await readObjects('deploy/rbac')), ...(await readObjects('deploy/migration'))]) {
    // Skip the example for a namespace that contains plans.
    if (object.metadata.namespace === 'shop') continue;
    const subjects = object.subjects as { name: string }[] | undefined;
    const users = programs
      .filter((program) => subjects?.some(({ name }) => name === `drover-${program}`))
      .map((program) => ({ kind: 'User', name: identities[program] }));
    await applyObject(kube, { ...object, ...(subjects && { subjects: [...subjects, ...users] }) });
  }
  for (const program of programs)
    await kube.delete({
      apiVersion: 'rbac.authorization.k8s.io/v1',
      kind: 'ClusterRoleBinding',
      name: `drover-embedded-${program}`,
    });
}
