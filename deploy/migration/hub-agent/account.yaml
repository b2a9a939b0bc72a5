# The agent's ServiceAccount and RBAC on a hub. docs/operate/security.md describes what an attacker could do with them.
apiVersion: v1
kind: Namespace
metadata:
  name: multicluster-global-hub-agent
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: drover-hub-agent
  namespace: multicluster-global-hub-agent
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-hub-agent
rules:
  - apiGroups: [cluster.open-cluster-management.io]
    resources: [managedclusters]
    verbs: [get, list, watch, create, update, delete]
  # The hub's admission webhook requires these when hubAcceptsClient changes, and when a cluster sets its cluster set.
  - apiGroups: [register.open-cluster-management.io]
    resources: [managedclusters/accept]
    verbs: [update]
  - apiGroups: [cluster.open-cluster-management.io]
    resources: [managedclustersets/join]
    verbs: [create]
  - apiGroups: [work.open-cluster-management.io]
    resources: [manifestworks]
    verbs: [get, list, watch]
  - apiGroups: [agent.open-cluster-management.io]
    resources: [klusterletaddonconfigs]
    verbs: [get, create, delete]
  - apiGroups: ['']
    resources: [namespaces]
    verbs: [get, list, watch, create, delete]
  # Permissions on a source hub.
  - apiGroups: [config.open-cluster-management.io]
    resources: [klusterletconfigs]
    verbs: [get, list, create, update, delete]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [managed-cluster-lease]
    verbs: [get, list, watch, delete]
  - apiGroups: [observability.open-cluster-management.io]
    resources: [observabilityaddons]
    verbs: [get, update, delete]
  # Used to reject clusters that the hub provisioned.
  - apiGroups:
      - hive.openshift.io
      - extensions.hive.openshift.io
      - agent-install.openshift.io
      - metal3.io
      - siteconfig.open-cluster-management.io
    resources: ['*']
    verbs: [list]
  # Permissions on a target hub. The agent can grant only the registration role and permissions that it already has.
  - apiGroups: [addon.open-cluster-management.io]
    resources: [managedclusteraddons]
    verbs: [get]
  - apiGroups: [operator.open-cluster-management.io]
    resources: [clustermanagers]
    resourceNames: [cluster-manager]
    verbs: [get, update]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterroles, clusterrolebindings]
    verbs: [get, create, update, delete]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterroles]
    resourceNames: ['open-cluster-management:managedcluster:bootstrap:agent-registration']
    verbs: [bind]
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]
  - apiGroups: ['']
    resources: [serviceaccounts]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: drover-hub-agent
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: drover-hub-agent }
subjects:
  - { kind: ServiceAccount, name: drover-hub-agent, namespace: multicluster-global-hub-agent }
---
# The agent's key, and the Placements that migrations reference.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: drover-hub-agent
  namespace: multicluster-global-hub-agent
rules:
  - apiGroups: ['']
    resources: [secrets]
    verbs: [create]
  - apiGroups: ['']
    resources: [secrets]
    resourceNames: [drover-hub-agent]
    verbs: [get]
  - apiGroups: [cluster.open-cluster-management.io]
    resources: [placements, placementdecisions]
    verbs: [get, list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: drover-hub-agent
  namespace: multicluster-global-hub-agent
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: drover-hub-agent }
subjects:
  - { kind: ServiceAccount, name: drover-hub-agent, namespace: multicluster-global-hub-agent }
---
# The bootstrap-<target> Secrets. If you know the targets, list them in resourceNames for every verb except create.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: drover-hub-agent
  namespace: multicluster-engine
rules:
  - apiGroups: ['']
    resources: [secrets]
    verbs: [get, create, update, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: drover-hub-agent
  namespace: multicluster-engine
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: drover-hub-agent }
subjects:
  - { kind: ServiceAccount, name: drover-hub-agent, namespace: multicluster-global-hub-agent }
