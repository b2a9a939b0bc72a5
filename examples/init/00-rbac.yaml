# The permissions of the plan. No file names a namespace: apply all of them to the same one.
# The bindings assume that Drover is installed in drover-system; change that name if it is not.

# Every action of the plan calls the Kubernetes API as this ServiceAccount.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: failover
---
# What the actions, and their reverts, may do. Add a rule for each kind that you add to the workflow.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: failover
rules:
  - apiGroups: ['']
    resources: [configmaps]
    verbs: [get, create, patch, update, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: failover
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: failover
subjects:
  - kind: ServiceAccount
    name: failover
---
# Drover may impersonate this one ServiceAccount. The worker runs the actions; the bridge reads
# parameters that use valueFrom.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: failover-impersonate
rules:
  - apiGroups: ['']
    resources: [serviceaccounts]
    resourceNames: [failover]
    verbs: [impersonate]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: failover-impersonate
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: failover-impersonate
subjects:
  - kind: ServiceAccount
    name: drover-worker
    namespace: drover-system
  - kind: ServiceAccount
    name: drover-bridge
    namespace: drover-system
---
# The worker reads the snapshot of each run in this namespace, and stores here the state that a
# revert restores. The ClusterRole is installed with Drover.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: drover-worker-plans
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: drover-worker-plans
subjects:
  - kind: ServiceAccount
    name: drover-worker
    namespace: drover-system
# Users with the edit or admin role in the namespace can run the plan. For other users, bind the
# ClusterRole drover-operator and grant the verb "use" on the ServiceAccount failover.
