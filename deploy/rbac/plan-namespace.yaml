# Example RBAC for one namespace that holds plans, here "shop". Replace the namespace, and grant the ServiceAccount the
# permissions that the plans' actions need.
#
# 1. The ServiceAccount that plans name in spec.serviceAccountName, and its permissions.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: shop-dr
  namespace: shop
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: shop-dr
  namespace: shop
rules:
  # Job actions: create and watch the Job, read its Events and the end of its log, and delete it on timeout or revert.
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: ['']
    resources: [pods]
    verbs: [get, list, watch]
  - apiGroups: ['']
    resources: [pods/log]
    verbs: [get]
  - apiGroups: ['']
    resources: [events]
    verbs: [list]
  # KubernetesResource actions on ConfigMaps. A deletion is watched until the object is gone.
  - apiGroups: ['']
    resources: [configmaps]
    verbs: [get, list, watch, create, patch, update, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: shop-dr
  namespace: shop
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: shop-dr
subjects:
  - kind: ServiceAccount
    name: shop-dr
    namespace: shop
---
# 2. The worker may impersonate only this ServiceAccount.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: drover-worker-impersonate
  namespace: shop
rules:
  - apiGroups: ['']
    resources: [serviceaccounts]
    resourceNames: [shop-dr]
    verbs: [impersonate]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: drover-worker-impersonate
  namespace: shop
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: drover-worker-impersonate
subjects:
  - kind: ServiceAccount
    name: drover-worker
    namespace: drover-system
  # Needed only for valueFrom parameters and objectives.lastSyncFrom, which the bridge reads as this ServiceAccount.
  - kind: ServiceAccount
    name: drover-bridge
    namespace: drover-system
---
# 3. The worker reads run snapshots here, and stores the state of objects before actions change them.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: drover-worker-plans
  namespace: shop
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: drover-worker-plans
subjects:
  - kind: ServiceAccount
    name: drover-worker
    namespace: drover-system
---
# 4. The users who may run plans here, such as the on-call team. The ClusterRole is in users.yaml. The Role lets them run
#    plans as this ServiceAccount, without letting them impersonate it.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: dr-operators
  namespace: shop
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: drover-operator
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: shop-on-duty
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: dr-account-users
  namespace: shop
rules:
  - apiGroups: ['']
    resources: [serviceaccounts]
    resourceNames: [shop-dr]
    verbs: [use]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: dr-account-users
  namespace: shop
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: dr-account-users
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: shop-on-duty
