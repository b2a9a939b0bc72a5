# The bridge, with two active replicas. Requires deploy/crds, deploy/rbac/bridge.yaml and, for admission,
# deploy/webhook.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: drover-bridge
  namespace: drover-system
  labels: &labels
    app.kubernetes.io/name: drover
    app.kubernetes.io/component: bridge
spec:
  replicas: 2
  selector:
    matchLabels: *labels
  template:
    metadata:
      labels: *labels
    spec:
      serviceAccountName: drover-bridge
      terminationGracePeriodSeconds: 50
      securityContext:
        runAsNonRoot: true
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: bridge
          image: drover:0.5.0
          args: [dist/programs/crd-bridge.js]
          env:
            - { name: TEMPORAL_ADDRESS, value: 'temporal-frontend.temporal:7233' }
            - { name: TEMPORAL_NAMESPACE, value: default }
            - { name: DROVER_HEALTH_HOST, value: '::' }
            - { name: DROVER_HEALTH_PORT, value: '8081' }
            - { name: DROVER_WEBHOOK_HOST, value: '::' }
            - { name: DROVER_WEBHOOK_PORT, value: '9443' }
          ports:
            - { name: health, containerPort: 8081 }
            - { name: webhook, containerPort: 9443 }
          # Services send new connections to a terminating pod until every node has seen the change.
          lifecycle:
            preStop: { sleep: { seconds: 5 } }
          # A start takes minutes on a busy node. The liveness probe begins after it.
          startupProbe:
            httpGet: { path: /healthz, port: health }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          livenessProbe:
            httpGet: { path: /healthz, port: health }
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe:
            httpGet: { path: /readyz, port: health }
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            requests: { cpu: 100m, memory: 256Mi }
            limits: { memory: 512Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: drover-bridge
  namespace: drover-system
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: drover
      app.kubernetes.io/component: bridge
