# The worker runs actions. Requires deploy/rbac/worker.yaml, and plan-namespace.yaml for each namespace that holds
# plans.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: drover-worker
  namespace: drover-system
  labels: &labels
    app.kubernetes.io/name: drover
    app.kubernetes.io/component: worker
spec:
  replicas: 2
  selector:
    matchLabels: *labels
  template:
    metadata:
      labels: *labels
    spec:
      serviceAccountName: drover-worker
      # Slightly longer than DROVER_SHUTDOWN_GRACE_SECONDS, so that running actions can finish.
      terminationGracePeriodSeconds: 45
      securityContext:
        runAsNonRoot: true
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: worker
          image: drover:0.5.0
          args: [dist/programs/worker.js]
          env:
            - { name: TEMPORAL_ADDRESS, value: 'temporal-frontend.temporal:7233' }
            - { name: TEMPORAL_NAMESPACE, value: default }
            - { name: DROVER_HEALTH_HOST, value: '::' }
            - { name: DROVER_HEALTH_PORT, value: '8081' }
            # Actions can never reach these, regardless of the allow list. List every address of the Web UI, including
            # any Ingress, and of a codec endpoint. A CIDR such as 10.244.0.0/16:7243 covers the pods behind a Service.
            - { name: DROVER_TEMPORAL_UI, value: 'temporal-web.temporal:8080' }
            - name: DROVER_EGRESS_NEVER
              value: drover-webhook.drover-system:443
            - { name: DROVER_SHUTDOWN_GRACE_SECONDS, value: '30' }
          ports:
            - { name: health, containerPort: 8081 }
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
            requests: { cpu: 250m, memory: 512Mi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          # The worker downloads Terraform configurations here.
          volumeMounts: [{ name: tmp, mountPath: /tmp }]
      volumes: [{ name: tmp, emptyDir: {} }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: drover-worker
  namespace: drover-system
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: drover
      app.kubernetes.io/component: worker
