# What the worker may do by itself. Actions of plans act as the plans' own service accounts, by impersonation: see
# plan-namespace.yaml, which is applied once for each namespace that holds plans.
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
  # Its uid tells this cluster from others.
  - apiGroups: ['']
    resources: [namespaces]
    resourceNames: [kube-system]
    verbs: [get]
  # kinds of worker, by `npm run generate`
  # What plans may do: asked again before each action.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drpolicies]
    verbs: [list]
  # What a ping calls, and with which key.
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
# How Clusternet's proxy is called, to see in member clusters what waitReady waits for. Leave these two out where
# Clusternet is not installed: see docs/plans/clusternet.md.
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
# The keys by which the worker tells what bridge and worker vouch for from what was forged, and the words by which this
# installation claims its cluster id.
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
    resourceNames: [drover-claim]
    verbs: [get]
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
# Bound by RoleBindings only, so that it reaches the namespaces of plans and no others.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-worker-plans
rules:
  # Snapshots of what runs execute.
  - apiGroups: [apps]
    resources: [controllerrevisions]
    verbs: [get]
  # The state of objects before an action changes them: what a revert restores.
  - apiGroups: ['']
    resources: [secrets]
    verbs: [get, create, patch]
