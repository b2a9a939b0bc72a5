/** Creates service accounts and grants permissions for authorization tests. */
import type { KubeClient } from '../../kube/client.js';

export interface RbacRule {
  apiGroups: string[];
  resources: string[];
  resourceNames?: string[];
  verbs: string[];
}

const GROUP = 'rbac.authorization.k8s.io';

/** Creates a service account with the given permissions in its namespace. */
export async function createAccount(
  kube: KubeClient,
  { namespace, name }: { namespace: string; name: string },
  rules: RbacRule[],
): Promise<void> {
  await kube.create({ apiVersion: 'v1', kind: 'ServiceAccount', metadata: { namespace, name } });
  await grant(kube, { namespace, name: `account-${name}` }, rules, {
    kind: 'ServiceAccount',
    name,
    namespace,
  });
}

/** Grants a subject permissions in a namespace. */
export async function grant(
  kube: KubeClient,
  { namespace, name }: { namespace: string; name: string },
  rules: RbacRule[],
  subject: { kind: 'User' | 'Group' | 'ServiceAccount'; name: string; namespace?: string },
): Promise<void> {
  const metadata = { namespace, name };
  await kube.create({ apiVersion: `${GROUP}/v1`, kind: 'Role', metadata, rules });
  await kube.create({
    apiVersion: `${GROUP}/v1`,
    kind: 'RoleBinding',
    metadata,
    roleRef: { apiGroup: GROUP, kind: 'Role', name },
    subjects: [{ ...(subject.kind !== 'ServiceAccount' && { apiGroup: GROUP }), ...subject }],
  });
}
