# Generated from the definitions of the operator. Do not edit.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: oceanbase-operator-bridge
  namespace: drover-system
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: oceanbase-operator-worker
  namespace: drover-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: oceanbase-operator-bridge
rules:
  - apiGroups:
      - ""
    resources:
      - namespaces
    resourceNames:
      - kube-system
    verbs:
      - get
  - apiGroups:
      - coordination.k8s.io
    resources:
      - leases
    resourceNames:
      - operator.oceanbase.com
    verbs:
      - get
  - apiGroups:
      - oceanbase.oceanbase.com
    resources:
      - obclusters
      - obzones
      - observers
      - obparameters
      - obtenants
      - obtenantoperations
      - obtenantbackuppolicies
      - obtenantbackups
      - obtenantrestores
      - obresourcerescues
      - obclusteroperations
      - obtenantvariables
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - batch
    resources:
      - jobs
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - ""
    resources:
      - pods
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - oceanbase.oceanbase.com
    resources:
      - obclusters
      - obzones
      - observers
      - obparameters
      - obtenants
      - obtenantoperations
      - obtenantbackuppolicies
      - obtenantbackups
      - obtenantrestores
      - obresourcerescues
    verbs:
      - patch
  - apiGroups:
      - oceanbase.oceanbase.com
    resources:
      - obclusters/status
      - obzones/status
      - observers/status
      - obparameters/status
      - obtenants/status
      - obtenantoperations/status
      - obtenantbackuppolicies/status
      - obtenantbackups/status
      - obtenantrestores/status
      - obresourcerescues/status
    verbs:
      - patch
  - apiGroups:
      - oceanbase.oceanbase.com
    resources:
      - obclusters
      - obzones
      - observers
      - obparameters
      - obtenants
      - obtenantoperations
      - obtenantbackuppolicies
      - obtenantbackups
      - obtenantrestores
    verbs:
      - delete
  - apiGroups:
      - events.k8s.io
    resources:
      - events
    verbs:
      - create
  - apiGroups:
      - authorization.k8s.io
    resources:
      - subjectaccessreviews
    verbs:
      - create
  - apiGroups:
      - admissionregistration.k8s.io
    resources:
      - mutatingwebhookconfigurations
      - validatingwebhookconfigurations
    resourceNames:
      - oceanbase-operator
    verbs:
      - get
      - create
      - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: oceanbase-operator-bridge
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: oceanbase-operator-bridge
subjects:
  - kind: ServiceAccount
    name: oceanbase-operator-bridge
    namespace: drover-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: oceanbase-operator-bridge
  namespace: drover-system
rules:
  - apiGroups:
      - ""
    resources:
      - secrets
    verbs:
      - create
  - apiGroups:
      - ""
    resources:
      - secrets
    resourceNames:
      - oceanbase-operator-tls
    verbs:
      - get
      - update
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: oceanbase-operator-bridge
  namespace: drover-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: oceanbase-operator-bridge
subjects:
  - kind: ServiceAccount
    name: oceanbase-operator-bridge
    namespace: drover-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: oceanbase-operator-worker
rules:
  - apiGroups:
      - ""
    resources:
      - namespaces
    resourceNames:
      - kube-system
    verbs:
      - get
  - apiGroups:
      - coordination.k8s.io
    resources:
      - leases
    resourceNames:
      - operator.oceanbase.com
    verbs:
      - get
  - apiGroups:
      - oceanbase.oceanbase.com
    resources:
      - obclusters
      - obzones
      - observers
      - obparameters
      - obtenants
      - obtenantoperations
      - obtenantbackuppolicies
      - obtenantbackups
      - obtenantrestores
    verbs:
      - get
      - list
  - apiGroups:
      - ""
    resources:
      - pods
      - secrets
    verbs:
      - get
      - list
  - apiGroups:
      - oceanbase.oceanbase.com
    resources:
      - obzones
      - obparameters
      - observers
      - obtenantrestores
      - obtenantbackups
      - obtenants
    verbs:
      - get
      - list
      - create
      - patch
      - delete
  - apiGroups:
      - batch
    resources:
      - jobs
    verbs:
      - get
      - list
      - create
      - patch
      - delete
  - apiGroups:
      - ""
    resources:
      - pods
      - secrets
      - services
      - persistentvolumeclaims
    verbs:
      - get
      - list
      - create
      - patch
      - delete
  - apiGroups:
      - policy
    resources:
      - poddisruptionbudgets
    verbs:
      - get
      - list
      - create
      - patch
      - delete
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: oceanbase-operator-worker
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: oceanbase-operator-worker
subjects:
  - kind: ServiceAccount
    name: oceanbase-operator-worker
    namespace: drover-system
