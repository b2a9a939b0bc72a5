# Only where profiles of the programs can be taken (DROVER_PROFILE_PORT, docs/operate/observability.md#profiles): lets bridge and
# worker ask the API server whose token a caller has sent, and whether he may.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-profiles
rules:
  - apiGroups: [authentication.k8s.io]
    resources: [tokenreviews]
    verbs: [create]
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: drover-profiles
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: drover-profiles
subjects:
  - kind: ServiceAccount
    name: drover-bridge
    namespace: drover-system
  - kind: ServiceAccount
    name: drover-worker
    namespace: drover-system
---
# For whoever looks for what takes time or memory; bind it by a ClusterRoleBinding. A heap snapshot is left out on purpose:
# it holds all that the program has in memory, the keys of seals and Secrets of plans among them.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-profiler
rules:
  - nonResourceURLs: [/drover/profiles, /drover/profiles/cpu, /drover/profiles/heap]
    verbs: [get]
