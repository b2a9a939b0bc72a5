# What the bridge may do: read and write the kinds of Drover, keep snapshots, tell events. No action of a plan is
# carried out by the bridge.
apiVersion: v1
kind: Namespace
metadata:
  name: drover-system
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: drover-bridge
  namespace: drover-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-bridge
rules:
  # kinds of bridge, by `npm run generate`
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drworkflows, drplans, drplanexecutions]
    verbs: [get, list, watch]
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drworkflows/status, drplans/status, drplanexecutions/status]
    verbs: [patch]
  # Labels on plans; labels, stamps and the finalizer on executions.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplans, drplanexecutions]
    verbs: [patch]
  # Executions of nested plans, owned by the execution that they are part of.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplanexecutions]
    verbs: [create]
  # Removes ended executions where historyLimit or ttlSecondsAfterFinished asks for it.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplanexecutions]
    verbs: [delete]
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplanexecutions/finalizers]
    verbs: [update]
  # What plans may do.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drpolicies]
    verbs: [get, list, watch]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces, terraformruns, runtasks, runtriggers, notificationtargets]
    verbs: [get, list, watch]
  - apiGroups: [iac.drover.dev]
    resources:
      - workspaces/status
      - terraformruns/status
      - runtasks/status
      - runtriggers/status
      - notificationtargets/status
    verbs: [patch]
  # The finalizer.
  - apiGroups: [iac.drover.dev]
    resources: [workspaces, terraformruns]
    verbs: [patch]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces/finalizers, terraformruns/finalizers]
    verbs: [update]
  # Runs that follow others, look for drift or reconcile; ended ones beyond historyLimit.
  - apiGroups: [iac.drover.dev]
    resources: [terraformruns]
    verbs: [create, delete]
  # end of kinds
  # Snapshots of what runs execute, in the plans' namespaces; those that no execution names are removed.
  - apiGroups: [apps]
    resources: [controllerrevisions]
    verbs: [get, list, create, patch, delete]
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [create]
  # Whether the controller that it takes over from still runs. Not needed with DROVER_PREVIOUS_CONTROLLER="".
  - apiGroups: [apps]
    resources: [deployments]
    verbs: [get, list]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [list]
  # Its uid tells this cluster from others.
  - apiGroups: ['']
    resources: [namespaces]
    resourceNames: [kube-system]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: drover-bridge
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: drover-bridge
subjects:
  - kind: ServiceAccount
    name: drover-bridge
    namespace: drover-system
---
# The keys by which bridge and worker vouch for what passes through Temporal: the first bridge makes them. And the words by
# which this installation claims its cluster id.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: drover-bridge-seal
  namespace: drover-system
rules:
  - apiGroups: ['']
    resources: [secrets]
    verbs: [create]
  - apiGroups: ['']
    resources: [secrets]
    resourceNames: [drover-seal]
    verbs: [get]
  - apiGroups: ['']
    resources: [configmaps]
    verbs: [create]
  - apiGroups: ['']
    resources: [configmaps]
    resourceNames: [drover-claim]
    verbs: [get, update]
  # By which bridges know of each other.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create, delete, list, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: drover-bridge-seal
  namespace: drover-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: drover-bridge-seal
subjects:
  - kind: ServiceAccount
    name: drover-bridge
    namespace: drover-system
---
# Only for the codec endpoint (--codec-port): who asks, and may they decode?
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-codec
rules:
  - apiGroups: [authentication.k8s.io]
    resources: [tokenreviews]
    verbs: [create]
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]
