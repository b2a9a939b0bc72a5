# ClusterRoles for users. The first two are aggregated into the built-in view, edit and admin ClusterRoles, so users
# with those roles in a namespace get these permissions too. docs/plans/permissions.md explains the custom verbs.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-view
  labels:
    rbac.authorization.k8s.io/aggregate-to-view: 'true'
rules:
  # kinds of view, by `npm run generate`
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drworkflows, drplans, drplanexecutions, drreports, drtriggers, drapplications]
    verbs: [get, list, watch]
  # Useful only with cluster-wide view access. Only administrators may write policies.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drpolicies]
    verbs: [get, list, watch]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces, terraformruns, runtasks, runtriggers, notificationtargets]
    verbs: [get, list, watch]
  # end of kinds
---
# Everything except status, which only the bridge writes. Users with the edit role can already impersonate the
# ServiceAccounts in their namespace, so they also get the verb "use" on them.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-edit
  labels:
    rbac.authorization.k8s.io/aggregate-to-edit: 'true'
    rbac.authorization.k8s.io/aggregate-to-admin: 'true'
rules:
  # kinds of edit, by `npm run generate`
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drworkflows, drplans, drplanexecutions, drtriggers, drapplications]
    verbs: [create, update, patch, delete, deletecollection]
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplans]
    verbs: [execute, revert, cancel, approve, drill, steer, override]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces, terraformruns, runtasks, runtriggers, notificationtargets]
    verbs: [create, update, patch, delete, deletecollection]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces]
    verbs: [plan, apply, destroy, approve, override, cancel, interrupt, kill, lock, unlock, trigger]
  # State contains secrets, like the Secrets in the namespace.
  - apiGroups: [iac.drover.dev]
    resources: [workspaces/state]
    verbs: [get, update]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces/outputs]
    verbs: [get]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces/inventory]
    verbs: [get]
  - apiGroups: [iac.drover.dev]
    resources: [terraformruns/log]
    verbs: [get]
  # end of kinds
  # The host pools that runs may use, by name. This resource exists only for RBAC and has no objects.
  - apiGroups: [iac.drover.dev]
    resources: [agentpools]
    verbs: [use]
---
# For on-call users, who can run plans but not edit them. Bind it with a RoleBinding. They also need the verb "use" on
# each ServiceAccount that the plans act as; see plan-namespace.yaml.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-operator
rules:
  # kinds of operator, by `npm run generate`
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drworkflows, drplans, drplanexecutions, drreports, drtriggers, drapplications]
    verbs: [get, list, watch]
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplans]
    verbs: [execute, revert, cancel, approve, drill, steer, override]
  # patch: sets the annotations that cancel or steer a run, or answer an approval.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplanexecutions]
    verbs: [create, patch]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces, terraformruns, runtasks, runtriggers, notificationtargets]
    verbs: [get, list, watch]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces]
    verbs: [plan, apply, destroy, approve, override, cancel, interrupt, kill, lock, unlock, trigger]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces/outputs]
    verbs: [get]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces/inventory]
    verbs: [get]
  # patch: sets the annotations that carry manual requests for a run.
  - apiGroups: [iac.drover.dev]
    resources: [terraformruns]
    verbs: [create, patch]
  - apiGroups: [iac.drover.dev]
    resources: [terraformruns/log]
    verbs: [get]
  # end of kinds
  # For "drover logs" and the console's Events tab.
  - apiGroups: ['', events.k8s.io]
    resources: [events]
    verbs: [list, watch]
---
# For users who only run drills and clean up after them.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-driller
rules:
  # kinds of driller, by `npm run generate`
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drworkflows, drplans, drplanexecutions, drreports, drtriggers, drapplications]
    verbs: [get, list, watch]
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplans]
    verbs: [drill, cancel]
  # patch: sets the annotations that cancel or steer a run, or answer an approval.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplanexecutions]
    verbs: [create, patch]
  # end of kinds
  # For "drover logs" and the console's Events tab.
  - apiGroups: ['', events.k8s.io]
    resources: [events]
    verbs: [list, watch]
---
# For users who plan workspaces but do not apply them. They also need the verb "use" on the ServiceAccounts.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-planner
rules:
  # kinds of planner, by `npm run generate`
  - apiGroups: [iac.drover.dev]
    resources: [workspaces, terraformruns, runtasks, runtriggers, notificationtargets]
    verbs: [get, list, watch]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces]
    verbs: [plan, cancel]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces/outputs]
    verbs: [get]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces/inventory]
    verbs: [get]
  # patch: sets the annotations that carry manual requests for a run.
  - apiGroups: [iac.drover.dev]
    resources: [terraformruns]
    verbs: [create, patch]
  - apiGroups: [iac.drover.dev]
    resources: [terraformruns/log]
    verbs: [get]
  # end of kinds
  # For "drover logs" and the console's Events tab.
  - apiGroups: ['', events.k8s.io]
    resources: [events]
    verbs: [list, watch]
---
# For reviewers, who approve, reject and override other users' runs but cannot start runs.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-approver
rules:
  # kinds of approver, by `npm run generate`
  - apiGroups: [iac.drover.dev]
    resources: [workspaces, terraformruns, runtasks, runtriggers, notificationtargets]
    verbs: [get, list, watch]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces]
    verbs: [approve, override]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces/outputs]
    verbs: [get]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces/inventory]
    verbs: [get]
  # patch: sets the annotations that approve or reject a run.
  - apiGroups: [iac.drover.dev]
    resources: [terraformruns]
    verbs: [patch]
  - apiGroups: [iac.drover.dev]
    resources: [terraformruns/log]
    verbs: [get]
  # end of kinds
  # For "drover logs" and the console's Events tab.
  - apiGroups: ['', events.k8s.io]
    resources: [events]
    verbs: [list, watch]
---
# What the CLI must know about the installation: the public keys of reports, the address of drover-server, and the
# version. None of it is secret. A RoleBinding in a team's namespace cannot grant it, so every user may read it.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: drover-public-info
  namespace: drover-system
rules:
  - apiGroups: ['']
    resources: [configmaps]
    resourceNames: [drover-journal, drover-report-keys, drover-server, drover-version]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: drover-public-info
  namespace: drover-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: drover-public-info
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: system:authenticated
