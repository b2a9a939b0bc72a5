# RBAC for placements (docs/placement/overview.md). The worker impersonates this ServiceAccount on the hub.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: drover-placement
  namespace: drover-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-placement
rules:
  # kinds of worker, by `npm run generate`
  - apiGroups: [ramendr.openshift.io]
    resources: [drplacementcontrols, drpolicies, drclusters]
    verbs: [get, list]
  # end of kinds
  - apiGroups: [work.open-cluster-management.io]
    resources: [manifestworks]
    verbs: [get, list, create, patch, delete]
  - apiGroups: [view.open-cluster-management.io]
    resources: [managedclusterviews]
    verbs: [get, list, create, patch, delete]
  - apiGroups: [addon.open-cluster-management.io]
    resources: [managedclusteraddons]
    verbs: [get, create]
  # After a restore of the hub, the work agents get more time before they delete what has no ManifestWork.
  - apiGroups: [cluster.open-cluster-management.io]
    resources: [restores]
    verbs: [list]
  - apiGroups: [config.open-cluster-management.io]
    resources: [klusterletconfigs]
    verbs: [create]
  - apiGroups: [config.open-cluster-management.io]
    resources: [klusterletconfigs]
    resourceNames: [global]
    verbs: [get, patch]
  - apiGroups: [cluster.open-cluster-management.io]
    resources: [managedclusters]
    verbs: [get]
  - apiGroups: [cluster.open-cluster-management.io]
    resources: [placements]
    verbs: [get, patch]
  - apiGroups: [cluster.open-cluster-management.io]
    resources: [placementdecisions]
    verbs: [get, list, create, patch]
  - apiGroups: [cluster.open-cluster-management.io]
    resources: [placementdecisions/status]
    verbs: [patch]
  - apiGroups: [apps.open-cluster-management.io]
    resources: [placementrules]
    verbs: [get, patch, delete]
  - apiGroups: [apps.open-cluster-management.io]
    resources: [placementrules/status]
    verbs: [patch]
  # The resources that GitOps tools deploy, to find the claims that a move would delete.
  - apiGroups: [argoproj.io]
    resources: [applicationsets, applications]
    verbs: [list]
  - apiGroups: [apps.open-cluster-management.io]
    resources: [subscriptions, subscriptionreports, multiclusterapplicationsetreports]
    verbs: [list]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [hub.ramendr.openshift.io]
    verbs: [get]
  - apiGroups: [apps]
    resources: [deployments]
    resourceNames: [ramen-hub-operator]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: drover-placement
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: drover-placement
subjects:
  - kind: ServiceAccount
    name: drover-placement
    namespace: drover-system
---
# The key of a VolSync application, and the Policy that delivers it, are in the namespace of its DRPlacementControl. To
# limit access to Secrets, replace the ClusterRoleBinding with a RoleBinding in each of those namespaces.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-placement-volsync
rules:
  - apiGroups: ['']
    resources: [secrets]
    verbs: [get, create, delete]
  - apiGroups: [policy.open-cluster-management.io]
    resources: [policies, placementbindings]
    verbs: [get, create, patch, delete]
  - apiGroups: [apps.open-cluster-management.io]
    resources: [placementrules]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: drover-placement-volsync
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: drover-placement-volsync
subjects:
  - kind: ServiceAccount
    name: drover-placement
    namespace: drover-system
---
# Ramen's configuration, the credentials of its S3 profiles and the Policies that deliver them, in the namespace set by
# --ramen-namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: drover-placement-settings
  namespace: ramen-system
rules:
  - apiGroups: ['']
    resources: [configmaps]
    resourceNames: [ramen-hub-operator-config]
    verbs: [get]
  - apiGroups: ['']
    resources: [secrets]
    verbs: [get, patch]
  - apiGroups: [policy.open-cluster-management.io]
    resources: [policies, placementbindings]
    verbs: [get, create, patch, delete]
  - apiGroups: [apps.open-cluster-management.io]
    resources: [placementrules]
    verbs: [list, create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: drover-placement-settings
  namespace: ramen-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: drover-placement-settings
subjects:
  - kind: ServiceAccount
    name: drover-placement
    namespace: drover-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: drover-placement-worker
  namespace: drover-system
rules:
  - apiGroups: ['']
    resources: [serviceaccounts]
    resourceNames: [drover-placement]
    verbs: [impersonate]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: drover-placement-worker
  namespace: drover-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: drover-placement-worker
subjects:
  - kind: ServiceAccount
    name: drover-worker
    namespace: drover-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-placement-bridge
rules:
  # kinds of bridge, by `npm run generate`
  - apiGroups: [ramendr.openshift.io]
    resources: [drplacementcontrols, drpolicies, drclusters]
    verbs: [get, list, watch, patch]
  - apiGroups: [ramendr.openshift.io]
    resources: [drplacementcontrols/status, drpolicies/status, drclusters/status]
    verbs: [patch]
  # A DRPlacementControl is deleted together with its Placement.
  - apiGroups: [ramendr.openshift.io]
    resources: [drplacementcontrols]
    verbs: [delete]
  # end of kinds
  - apiGroups: [work.open-cluster-management.io]
    resources: [manifestworks]
    verbs: [get, list, watch]
  - apiGroups: [view.open-cluster-management.io]
    resources: [managedclusterviews]
    verbs: [get, list, watch]
  - apiGroups: [cluster.open-cluster-management.io]
    resources: [managedclusters, placements, placementdecisions]
    verbs: [get, list, watch]
  - apiGroups: [apps.open-cluster-management.io]
    resources: [placementrules]
    verbs: [get, list, watch]
  # The resources that GitOps tools deploy, to find the claims that a move would delete.
  - apiGroups: [argoproj.io]
    resources: [applicationsets, applications]
    verbs: [list]
  - apiGroups: [apps.open-cluster-management.io]
    resources: [subscriptions, subscriptionreports, multiclusterapplicationsetreports]
    verbs: [list]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [hub.ramendr.openshift.io]
    verbs: [get]
  - apiGroups: [apps]
    resources: [deployments]
    resourceNames: [ramen-hub-operator]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: drover-placement-bridge
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: drover-placement-bridge
subjects:
  - kind: ServiceAccount
    name: drover-bridge
    namespace: drover-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: drover-placement-bridge
  namespace: ramen-system
rules:
  - apiGroups: ['']
    resources: [configmaps]
    resourceNames: [ramen-hub-operator-config]
    verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: drover-placement-bridge
  namespace: ramen-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: drover-placement-bridge
subjects:
  - kind: ServiceAccount
    name: drover-bridge
    namespace: drover-system
---
# For users who move applications and recover stuck ones. Bind it in the applications' namespaces.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-placement-operator
rules:
  # kinds of operator, by `npm run generate`
  - apiGroups: [ramendr.openshift.io]
    resources: [drplacementcontrols, drpolicies, drclusters]
    verbs: [get, list, watch]
  - apiGroups: [ramendr.openshift.io]
    resources: [drplacementcontrols]
    verbs: [patch, update, resolve, abandon]
  # end of kinds
  # The response to "resolve" and "abandon" is an Event.
  - apiGroups: ['']
    resources: [events]
    verbs: [list]
  # Tells prompts and evacuations which clusters are unavailable. It needs a ClusterRoleBinding.
  - apiGroups: [cluster.open-cluster-management.io]
    resources: [managedclusters]
    verbs: [get]
