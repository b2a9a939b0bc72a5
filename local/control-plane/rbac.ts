import type { TypedObject } from '../../kube/object.js';

/** The users of the local control plane, other than the administrator. */
export const localIdentities = {
  bridge: 'drover:bridge',
  worker: 'drover:worker',
  server: 'drover:server',
  kwok: 'drover:kwok',
  clusternet: 'drover:clusternet-simulator',
} as const;

const group = 'rbac.authorization.k8s.io';

function role(name: string, rules: object[]): TypedObject {
  return { apiVersion: `${group}/v1`, kind: 'ClusterRole', metadata: { name }, rules };
}

function binding(name: string, roleName: string, user: string): TypedObject {
  return {
    apiVersion: `${group}/v1`,
    kind: 'ClusterRoleBinding',
    metadata: { name },
    roleRef: { apiGroup: group, kind: 'ClusterRole', name: roleName },
    subjects: [{ apiGroup: group, kind: 'User', name: user }],
  };
}

/** The service account that represents the local user to `drover-server`. */
export const LOCAL_USER_ACCOUNT = 'drover-person';

/**
 * Returns the service account and RBAC that represent the local user to `drover-server`. The server requires a token
 * issued for its own audience, and the administrator has only a certificate.
 */
export function localUserObjects(namespace: string): TypedObject[] {
  const name = LOCAL_USER_ACCOUNT;
  const rules = [
    { apiGroups: ['iac.drover.dev'], resources: ['workspaces/state'], verbs: ['get', 'update'] },
    { apiGroups: ['iac.drover.dev'], resources: ['workspaces'], verbs: ['unlock'] },
    {
      apiGroups: ['iac.drover.dev'],
      resources: ['terraformruns/log', 'workspaces/outputs', 'workspaces/inventory'],
      verbs: ['get'],
    },
  ];
  return [
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name, namespace } },
    role('drover-embedded-person', rules),
    binding('drover-embedded-person', 'drover-embedded-person', `system:serviceaccount:${namespace}:${name}`),
  ];
}

/** Returns the RBAC objects for the local environment's identities, all named `drover-embedded-*`. */
export function localRbac(): TypedObject[] {
  const every = ['get', 'list', 'watch', 'create', 'update', 'patch', 'delete'];
  return [
    binding('drover-embedded-bridge', 'cluster-admin', localIdentities.bridge),
    binding('drover-embedded-worker', 'cluster-admin', localIdentities.worker),
    role('drover-embedded-server', [
      { apiGroups: ['authentication.k8s.io'], resources: ['tokenreviews'], verbs: ['create'] },
      { apiGroups: ['authorization.k8s.io'], resources: ['subjectaccessreviews'], verbs: ['create'] },
    ]),
    binding('drover-embedded-server', 'drover-embedded-server', localIdentities.server),
    role('drover-embedded-kwok', [
      {
        apiGroups: [''],
        resources: ['nodes', 'nodes/status', 'pods', 'pods/status'],
        verbs: every,
      },
      { apiGroups: [''], resources: ['events'], verbs: ['create', 'patch', 'update'] },
      { apiGroups: ['events.k8s.io'], resources: ['events'], verbs: ['create', 'patch', 'update'] },
      { apiGroups: ['coordination.k8s.io'], resources: ['leases'], verbs: every },
    ]),
    binding('drover-embedded-kwok', 'drover-embedded-kwok', localIdentities.kwok),
    role('drover-embedded-clusternet', [
      { apiGroups: ['apps.clusternet.io', 'clusters.clusternet.io'], resources: ['*'], verbs: every },
      { apiGroups: [''], resources: ['events'], verbs: ['create', 'patch'] },
      // The credentials of child clusters, if real ones exist.
      { apiGroups: [''], resources: ['secrets'], resourceNames: ['child-cluster-deployer'], verbs: ['get'] },
    ]),
    binding('drover-embedded-clusternet', 'drover-embedded-clusternet', localIdentities.clusternet),
  ];
}
