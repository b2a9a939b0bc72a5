# The agent for one hub. It opens only outbound connections. To create ConfigMap drover-global, see
# docs/hub-migration/overview.md#install.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: drover-hub-agent
  namespace: multicluster-global-hub-agent
  labels: &labels
    app.kubernetes.io/name: drover
    app.kubernetes.io/component: hub-agent
spec:
  replicas: 2
  selector:
    matchLabels: *labels
  template:
    metadata:
      labels: *labels
    spec:
      serviceAccountName: drover-hub-agent
      securityContext:
        runAsNonRoot: true
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: agent
          image: drover:0.5.0
          args: [dist/programs/hub-agent.js]
          env:
            - { name: DROVER_HUB, valueFrom: { configMapKeyRef: { name: drover-global, key: hub } } }
            - { name: DROVER_GLOBAL, valueFrom: { configMapKeyRef: { name: drover-global, key: global } } }
            - {
                name: TEMPORAL_ADDRESS,
                valueFrom: { configMapKeyRef: { name: drover-global, key: temporal } },
              }
            - name: TEMPORAL_NAMESPACE
              valueFrom: { configMapKeyRef: { name: drover-global, key: temporal-namespace, optional: true } }
            - { name: DROVER_VOUCHER_KEYS, value: /etc/drover/voucher-keys }
            - { name: DROVER_HEALTH_HOST, value: '::' }
            - { name: DROVER_HEALTH_PORT, value: '8081' }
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
            timeoutSeconds: 5
          readinessProbe:
            httpGet: { path: /readyz, port: health }
            timeoutSeconds: 5
          resources:
            requests: { cpu: 50m, memory: 192Mi }
            limits: { memory: 384Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: global, mountPath: /etc/drover, readOnly: true }
      volumes:
        - { name: global, configMap: { name: drover-global } }
