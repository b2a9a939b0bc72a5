# Needed only if profiling is enabled (DROVER_PROFILE_PORT, docs/operate/observability.md#profiles). Lets the bridge and
# the worker authenticate and authorize callers through the API server.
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
# For users who investigate CPU or memory usage. Bind it with a ClusterRoleBinding. Heap snapshots are deliberately
# excluded: they contain all process memory, including the seal keys and the Secrets that plans use.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-profiler
rules:
  - nonResourceURLs: [/drover/profiles, /drover/profiles/cpu, /drover/profiles/heap]
    verbs: [get]
