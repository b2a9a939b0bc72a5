# The worker's own permissions. Actions impersonate their plan's ServiceAccount; see plan-namespace.yaml, which you
# apply once for each namespace that holds plans.
apiVersion: v1
kind: Namespace
metadata:
  name: drover-system
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: drover-worker
  namespace: drover-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-worker
rules:
  # The UID of kube-system identifies the cluster, and a label opens a namespace to drills.
  - apiGroups: ['']
    resources: [namespaces]
    verbs: [get]
  # kinds of worker, by `npm run generate`
  # Rechecks policies before each action.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drpolicies]
    verbs: [list]
  # Reads the endpoint and the key reference for a ping.
  - apiGroups: [iac.drover.dev]
    resources: [runtasks]
    verbs: [get]
  # end of kinds
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: drover-worker
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: drover-worker
subjects:
  - kind: ServiceAccount
    name: drover-worker
    namespace: drover-system
---
# For calling Clusternet's proxy, so that waitReady can check readiness in member clusters. Omit these two rules if
# Clusternet is not installed; see docs/plans/clusternet.md.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-worker-clusternet
rules:
  - apiGroups: ['']
    resources: [users]
    resourceNames: [clusternet]
    verbs: [impersonate]
  - apiGroups: [authentication.k8s.io]
    resources: [userextras/clusternet-token]
    verbs: [impersonate]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: drover-worker-clusternet
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: drover-worker-clusternet
subjects:
  - kind: ServiceAccount
    name: drover-worker
    namespace: drover-system
---
# The seal keys, which the worker uses to reject forged payloads, and this installation's claims on its cluster ID
# and on the journal.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: drover-worker-seal
  namespace: drover-system
rules:
  - apiGroups: ['']
    resources: [secrets]
    resourceNames: [drover-seal]
    verbs: [get]
  - apiGroups: ['']
    resources: [configmaps]
    resourceNames: [drover-claim, drover-journal]
    verbs: [get]
  # Shows a bridge that starts that the site was not off.
  - apiGroups: ['']
    resources: [configmaps]
    resourceNames: [drover-journal]
    verbs: [update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: drover-worker-seal
  namespace: drover-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: drover-worker-seal
subjects:
  - kind: ServiceAccount
    name: drover-worker
    namespace: drover-system
---
# Bind it only with RoleBindings, so that it applies only to namespaces that hold plans.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-worker-plans
rules:
  # Run snapshots.
  - apiGroups: [apps]
    resources: [controllerrevisions]
    verbs: [get]
  # The state of objects before an action changes them, which a revert restores. It is listed when a run is deleted.
  - apiGroups: ['']
    resources: [secrets]
    verbs: [get, list, create, patch]
  # Readiness warns if a quota has no room for those Secrets.
  - apiGroups: ['']
    resources: [resourcequotas]
    verbs: [list]
