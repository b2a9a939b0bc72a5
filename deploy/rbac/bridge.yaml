# The bridge's permissions: read and write Drover's custom resources, store snapshots and emit Events. The bridge never
# runs a plan's actions.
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
    resources: [drworkflows, drplans, drplanexecutions, drtriggers, drapplications]
    verbs: [get, list, watch]
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drworkflows/status, drplans/status, drplanexecutions/status, drtriggers/status, drapplications/status]
    verbs: [patch]
  # Writes the plans and workflows of DRApplications.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drworkflows, drplans]
    verbs: [create, patch, delete]
  # Sets labels and annotations on plans and executions, and the finalizer on executions.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplans, drplanexecutions]
    verbs: [patch]
  # Creates executions for nested plans, owned by the parent execution.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplanexecutions]
    verbs: [create]
  # Deletes finished executions according to historyLimit and ttlSecondsAfterFinished.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplanexecutions]
    verbs: [delete]
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplanexecutions/finalizers]
    verbs: [update]
  # Checks plans against policies.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drpolicies]
    verbs: [get, list, watch]
  # Stores the reports of runs, and deletes those beyond spec.report.keep.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drreports]
    verbs: [get, list, create, delete]
  # Seals the admission stamp again after a key rotation.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drtriggers]
    verbs: [patch]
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
  # Adds and removes the finalizer.
  - apiGroups: [iac.drover.dev]
    resources: [workspaces, terraformruns]
    verbs: [patch]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces/finalizers, terraformruns/finalizers]
    verbs: [update]
  # Creates triggered, drift check and reconcile runs, and deletes finished runs beyond historyLimit.
  - apiGroups: [iac.drover.dev]
    resources: [terraformruns]
    verbs: [create, delete]
  # end of kinds
  # Run snapshots in the plans' namespaces. The bridge deletes those that no execution references.
  - apiGroups: [apps]
    resources: [controllerrevisions]
    verbs: [get, list, create, patch, delete]
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [create]
  # To check whether the previous controller is still running. Not needed with DROVER_PREVIOUS_CONTROLLER="".
  - apiGroups: [apps]
    resources: [deployments]
    verbs: [get, list]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [list]
  # The UID of kube-system identifies the cluster, and a label opens a namespace to drills.
  - apiGroups: ['']
    resources: [namespaces]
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
# The seal keys, which the bridge and the worker use to authenticate payloads that pass through Temporal, and this
# installation's claim on its cluster ID. The first bridge to start creates the keys. The key that signs reports is
# created and published with the first report.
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
    resourceNames: [drover-seal, drover-report-key]
    verbs: [get]
  - apiGroups: ['']
    resources: [configmaps]
    verbs: [create]
  - apiGroups: ['']
    resources: [configmaps]
    resourceNames: [drover-claim, drover-journal, drover-report-keys]
    verbs: [get, update]
  - apiGroups: ['']
    resources: [configmaps]
    resourceNames: [drover-version]
    verbs: [patch]
  # Bridge replicas discover each other through Leases.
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
# Only for the codec endpoint (--codec-port), to authenticate callers and check that they may decode.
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
---
# Only for the alarm endpoint (--alarm-port), to authenticate senders and check that they may fire a trigger.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-alarms
rules:
  - apiGroups: [authentication.k8s.io]
    resources: [tokenreviews]
    verbs: [create]
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]
---
# Only for continuous backup (--journal-url), to copy prior state. Bind it to the bridge in each plan namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-bridge-journal
rules:
  - apiGroups: ['']
    resources: [secrets]
    verbs: [get, list]
