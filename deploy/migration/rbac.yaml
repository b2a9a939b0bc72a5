# RBAC for migrations on the global hub, in addition to deploy/rbac. The agents' RBAC is in hub-agent/.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-bridge-migration
rules:
  # kinds of bridge, by `npm run generate`
  - apiGroups: [global-hub.open-cluster-management.io]
    resources: [managedclustermigrations]
    verbs: [get, list, watch, patch]
  - apiGroups: [global-hub.open-cluster-management.io]
    resources: [managedclustermigrations/status]
    verbs: [patch]
  # end of kinds
  # The key and transport of each hub.
  - apiGroups: [cluster.open-cluster-management.io]
    resources: [managedclusters]
    verbs: [get]
  - apiGroups: [apps]
    resources: [deployments]
    resourceNames: [multicluster-global-hub-manager]
    verbs: [get]
  # Whether Global Hub manages the Kafka ACLs of a hub, and so revokes them when a migration is deleted.
  - apiGroups: [kafka.strimzi.io]
    resources: [kafkausers]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: drover-bridge-migration
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: drover-bridge-migration }
subjects:
  - { kind: ServiceAccount, name: drover-bridge, namespace: drover-system }
---
# For writing the result of each migration. Bind it in every namespace listed in --migration-namespaces.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-migration-results
rules:
  - apiGroups: ['']
    resources: [configmaps]
    verbs: [get, create, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: drover-migration-results
  namespace: multicluster-global-hub
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: drover-migration-results }
subjects:
  - { kind: ServiceAccount, name: drover-bridge, namespace: drover-system }
  - { kind: ServiceAccount, name: drover-migration, namespace: drover-system }
---
# The queue's locks, and the key that signs tokens.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: drover-bridge-migration
  namespace: drover-system
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [list, create, delete]
  - apiGroups: ['']
    resources: [secrets]
    verbs: [create]
  - apiGroups: ['']
    resources: [secrets]
    resourceNames: [drover-voucher]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: drover-bridge-migration
  namespace: drover-system
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: drover-bridge-migration }
subjects:
  - { kind: ServiceAccount, name: drover-bridge, namespace: drover-system }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: drover-worker-migration
  namespace: drover-system
rules:
  - apiGroups: ['']
    resources: [secrets]
    resourceNames: [drover-voucher]
    verbs: [get]
  - apiGroups: ['']
    resources: [serviceaccounts]
    resourceNames: [drover-migration]
    verbs: [impersonate]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: drover-worker-migration
  namespace: drover-system
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: drover-worker-migration }
subjects:
  - { kind: ServiceAccount, name: drover-worker, namespace: drover-system }
---
# The worker impersonates this ServiceAccount (--migration-service-account), and the gateway runs as it.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: drover-migration
  namespace: drover-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-migration
rules:
  - apiGroups: [global-hub.open-cluster-management.io]
    resources: [managedclustermigrations]
    verbs: [get, list]
  - apiGroups: [cluster.open-cluster-management.io]
    resources: [managedclusters]
    verbs: [get]
  - apiGroups: [addon.open-cluster-management.io]
    resources: [managedclusteraddons]
    verbs: [get]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [list]
  # The gateway sends an order once Global Hub has granted the hub access to the topic.
  - apiGroups: [kafka.strimzi.io]
    resources: [kafkausers]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: drover-migration
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: drover-migration }
subjects:
  - { kind: ServiceAccount, name: drover-migration, namespace: drover-system }
---
# Credentials for a target hub. Bind it to drover-migration in the namespace of each hub that clusters may move to.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-migration-credentials
rules:
  - apiGroups: [authentication.open-cluster-management.io]
    resources: [managedserviceaccounts]
    verbs: [get, create, update, delete]
  - apiGroups: ['']
    resources: [secrets]
    verbs: [get]
