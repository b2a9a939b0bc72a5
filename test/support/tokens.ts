/** Tokens of service accounts with cluster-wide permissions. */
import type { RbacRule } from './accounts.js';
import { unique } from './stack.js';
import type { Stack } from './stack.js';

const RBAC = 'rbac.authorization.k8s.io';

/** Creates a service account that may get these non-resource URLs, and returns a token for it. */
export const clusterToken = (stack: Pick<Stack, 'kube' | 'namespace'>, nonResourceURLs: string[]) =>
  tokenWithRules(stack, [{ nonResourceURLs, verbs: ['get'] }]);

/** Creates a service account with these ClusterRoles in the namespace, and returns a token for it. */
export async function tokenWithRoles(
  stack: Pick<Stack, 'kube' | 'namespace'>,
  name: string,
  roles: readonly string[],
  spec = {},
): Promise<string> {
  const { kube, namespace } = stack;
  await kube.create({ apiVersion: 'v1', kind: 'ServiceAccount', metadata: { namespace, name } });
  for (const role of roles)
    await kube.create({
      apiVersion: `${RBAC}/v1`,
      kind: 'RoleBinding',
      metadata: { namespace, name: unique('bind') },
      roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name: role },
      subjects: [{ kind: 'ServiceAccount', namespace, name }],
    });
  return requestToken(stack, name, spec);
}

export async function tokenWithRules(
  { kube, namespace }: Pick<Stack, 'kube' | 'namespace'>,
  rules: (RbacRule | { nonResourceURLs: string[]; verbs: string[] })[],
): Promise<{ name: string; token: string }> {
  const name = unique('caller');
  await kube.create({ apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name, namespace } });
  await kube.create({
    apiVersion: `${RBAC}/v1`,
    kind: 'ClusterRole',
    metadata: { name },
    rules,
  });
  await kube.create({
    apiVersion: `${RBAC}/v1`,
    kind: 'ClusterRoleBinding',
    metadata: { name },
    roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name },
    subjects: [{ kind: 'ServiceAccount', name, namespace }],
  });
  return { name, token: await requestToken({ kube, namespace }, name) };
}

async function requestToken(
  { kube, namespace }: Pick<Stack, 'kube' | 'namespace'>,
  name: string,
  spec = {},
): Promise<string> {
  const { status } = await kube.raw<{ status: { token: string } }>({
    method: 'POST',
    path: `/api/v1/namespaces/${namespace}/serviceaccounts/${name}/token`,
    body: { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec },
  });
  return status.token;
}
