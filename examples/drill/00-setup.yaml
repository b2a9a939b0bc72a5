# Apply ../switchover/00-setup.yaml and ../switchover/10-workflows.yaml first. They create the shop in production.
# Drills write only to this namespace. The label shows that an administrator has opened it to them.
apiVersion: v1
kind: Namespace
metadata:
  name: shop-drill
  labels: { dr.bkbcs.tencent.com/drill-target: allowed }
---
# A drill acts as the plan's ServiceAccount, so that account needs its permissions here too.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: shop-dr, namespace: shop-drill }
rules:
  - { apiGroups: [batch], resources: [jobs], verbs: [get, list, watch, create, patch, delete] }
  - { apiGroups: [''], resources: [pods, pods/log, events], verbs: [get, list, watch] }
  - { apiGroups: [''], resources: [configmaps], verbs: [get, create, patch, update, delete] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: shop-dr, namespace: shop-drill }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: shop-dr }
subjects: [{ kind: ServiceAccount, name: shop-dr, namespace: shop }]
---
# The members of the group shop-on-duty may run, approve and steer the plan.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: shop-on-duty, namespace: shop }
rules:
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplans, drworkflows, drplanexecutions, drtriggers, drreports]
    verbs: [get, list, watch]
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplanexecutions, drtriggers]
    verbs: [create, patch]
  - apiGroups: [dr.bkbcs.tencent.com]
    resources: [drplans]
    resourceNames: [shop-failover]
    verbs: [execute, drill, revert, cancel, approve, steer, override]
  - { apiGroups: [''], resources: [serviceaccounts], resourceNames: [shop-dr], verbs: [get, use] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: shop-on-duty, namespace: shop }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: shop-on-duty }
subjects: [{ apiGroup: rbac.authorization.k8s.io, kind: Group, name: shop-on-duty }]
---
# Alertmanager may fire one trigger, and nothing else.
apiVersion: v1
kind: ServiceAccount
metadata: { name: alertmanager, namespace: shop }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: fire-shop, namespace: shop }
rules:
  - {
      apiGroups: [dr.bkbcs.tencent.com],
      resources: [drtriggers],
      resourceNames: [shop-site-down],
      verbs: [fire],
    }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: fire-shop, namespace: shop }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: fire-shop }
subjects: [{ kind: ServiceAccount, name: alertmanager, namespace: shop }]
