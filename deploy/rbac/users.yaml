# What people may do with plans. The first two add to the ClusterRoles view, edit and admin of Kubernetes, so that whoever
# has those in a namespace has these too. Verbs beside those of the API are explained in docs/plans/permissions.md.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-view
  labels:
    rbac.authorization.k8s.io/aggregate-to-view: 'true'
rules:
  # kinds of view, by `npm run generate`
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drworkflows, drplans, drplanexecutions]
    verbs: [get, list, watch]
  # Of use to those who view the whole cluster. Nobody but administrators may write them.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drpolicies]
    verbs: [get, list, watch]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces, terraformruns, runtasks, runtriggers, notificationtargets]
    verbs: [get, list, watch]
  # end of kinds
---
# Everything but status, which is the bridge's alone. Those who have edit may impersonate the service accounts of their
# namespace already, so they may also use them.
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
    resources: [drworkflows, drplans, drplanexecutions]
    verbs: [create, update, patch, delete, deletecollection]
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplans]
    verbs: [execute, revert, cancel, approve, drill]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces, terraformruns, runtasks, runtriggers, notificationtargets]
    verbs: [create, update, patch, delete, deletecollection]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces]
    verbs: [plan, apply, destroy, approve, override, cancel, interrupt, kill, lock, unlock, trigger]
  # States have secrets, as the Secrets of the namespace do.
  - apiGroups: [iac.drover.dev]
    resources: [workspaces/state]
    verbs: [get, update]
  - apiGroups: [iac.drover.dev]
    resources: [terraformruns/log]
    verbs: [get]
  # end of kinds
  # Pools of hosts that runs may be carried out on, by name; there are no objects of this kind.
  - apiGroups: [iac.drover.dev]
    resources: [agentpools]
    verbs: [use]
---
# For the people on duty, by a RoleBinding in a namespace: they run plans and write none. They also need the verb "use" on
# the service accounts that the plans act as, by name: see plan-namespace.yaml.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-operator
rules:
  # kinds of operator, by `npm run generate`
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drworkflows, drplans, drplanexecutions]
    verbs: [get, list, watch]
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplans]
    verbs: [execute, revert, cancel, approve, drill]
  # patch: the annotations that cancel a run and answer an approval.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplanexecutions]
    verbs: [create, patch]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces, terraformruns, runtasks, runtriggers, notificationtargets]
    verbs: [get, list, watch]
  - apiGroups: [iac.drover.dev]
    resources: [workspaces]
    verbs: [plan, apply, destroy, approve, override, cancel, interrupt, kill, lock, unlock, trigger]
  # patch: the annotations by which people ask for something at a run.
  - apiGroups: [iac.drover.dev]
    resources: [terraformruns]
    verbs: [create, patch]
  - apiGroups: [iac.drover.dev]
    resources: [terraformruns/log]
    verbs: [get]
  # end of kinds
---
# For those who rehearse only: drills, and cleaning up after them.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-driller
rules:
  # kinds of driller, by `npm run generate`
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drworkflows, drplans, drplanexecutions]
    verbs: [get, list, watch]
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplans]
    verbs: [drill, cancel]
  # patch: the annotations that cancel a run and answer an approval.
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplanexecutions]
    verbs: [create, patch]
  # end of kinds
---
# For those who only look ahead: plans of workspaces that others apply. They also need the verb "use" on the accounts.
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
  # patch: the annotations by which people ask for something at a run.
  - apiGroups: [iac.drover.dev]
    resources: [terraformruns]
    verbs: [create, patch]
  - apiGroups: [iac.drover.dev]
    resources: [terraformruns/log]
    verbs: [get]
  # end of kinds
---
# For those who answer for what others apply: they approve, reject and override, and start nothing.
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
  # patch: the annotations that answer a run.
  - apiGroups: [iac.drover.dev]
    resources: [terraformruns]
    verbs: [patch]
  - apiGroups: [iac.drover.dev]
    resources: [terraformruns/log]
    verbs: [get]
  # end of kinds
