# The example's namespace, ServiceAccount and request-signing keys.
apiVersion: v1
kind: Namespace
metadata:
  name: iac
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: infra
  namespace: iac
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: infra
  namespace: iac
rules:
  - apiGroups: ['']
    resources: [secrets]
    resourceNames: [few-destroyed, hook, git]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: infra
  namespace: iac
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: infra
subjects:
  - kind: ServiceAccount
    name: infra
    namespace: iac
---
# Example keys. Replace them with your own.
apiVersion: v1
kind: Secret
metadata:
  name: few-destroyed
  namespace: iac
stringData:
  hmac: key-of-the-example
---
apiVersion: v1
kind: Secret
metadata:
  name: hook
  namespace: iac
stringData:
  secret: key-of-the-example
