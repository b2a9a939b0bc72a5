# A run task that checks each plan of "network", a notification target, and a trigger that then runs "app".
apiVersion: iac.drover.dev/v1alpha1
kind: RunTask
metadata:
  name: few-destroyed
  namespace: iac
spec:
  description: Rejects plans that destroy too many resources.
  endpointUrl: http://127.0.0.1:8480/
  hmacKeySecretRef: { name: few-destroyed, key: hmac }
  serviceAccountName: infra
  overridable: true
---
apiVersion: iac.drover.dev/v1alpha1
kind: NotificationTarget
metadata:
  name: hook
  namespace: iac
spec:
  notificationType: webhook
  endpointUrl: http://127.0.0.1:8490/
  secretRef: { name: hook, key: secret }
  serviceAccountName: infra
---
apiVersion: iac.drover.dev/v1alpha1
kind: RunTrigger
metadata:
  name: network-to-app
  namespace: iac
spec:
  source: { name: network }
  target: { name: app }
