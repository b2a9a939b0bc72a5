# Permissions that the bridge needs to serve the admission webhook, in addition to deploy/rbac/bridge.yaml: it manages
# its certificates and publishes the CA bundle to the API server.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: drover-webhook
  namespace: drover-system
rules:
  - apiGroups: ['']
    resources: [secrets]
    verbs: [create]
  - apiGroups: ['']
    resources: [secrets]
    resourceNames: [drover-webhook-tls]
    verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: drover-webhook
  namespace: drover-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: drover-webhook
subjects:
  - kind: ServiceAccount
    name: drover-bridge
    namespace: drover-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-webhook
rules:
  # To update the CA bundle or, with DROVER_WEBHOOK_REGISTER=true, the whole webhook configurations.
  - apiGroups: [admissionregistration.k8s.io]
    resources: [validatingwebhookconfigurations, mutatingwebhookconfigurations]
    resourceNames: [drover]
    verbs: [get, patch]
  # To check whether a namespace is terminating, in which case its objects are not protected, and whether it has
  # admission disabled, in which case approval responses in it are ignored.
  - apiGroups: ['']
    resources: [namespaces]
    verbs: [get, list, watch]
  # To check who may execute, revert, cancel, approve or drill a plan, and who may use a ServiceAccount.
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: drover-webhook
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: drover-webhook
subjects:
  - kind: ServiceAccount
    name: drover-bridge
    namespace: drover-system
---
# Not needed if you manage the webhook configurations yourself (DROVER_WEBHOOK_REGISTER=false).
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-webhook-registration
rules:
  - apiGroups: [admissionregistration.k8s.io]
    resources: [validatingwebhookconfigurations, mutatingwebhookconfigurations]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: drover-webhook-registration
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: drover-webhook-registration
subjects:
  - kind: ServiceAccount
    name: drover-bridge
    namespace: drover-system
