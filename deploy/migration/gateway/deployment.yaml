# The gateway runs on the global hub, and is needed only for agents that use CloudEvents
# (docs/hub-migration/cloudevents.md). Like an agent, it requires ConfigMap drover-global. It also requires Secret
# drover-gateway, with kafka.json and the files that kafka.json references.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: drover-gateway
  namespace: drover-system
  labels: &labels
    app.kubernetes.io/name: drover
    app.kubernetes.io/component: gateway
spec:
  replicas: 1
  selector:
    matchLabels: *labels
  template:
    metadata:
      labels: *labels
    spec:
      serviceAccountName: drover-migration
      securityContext:
        runAsNonRoot: true
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: gateway
          image: drover:0.5.0
          args: [dist/programs/gateway.js]
          env:
            - { name: DROVER_KAFKA_CONFIG, value: /etc/transport/kafka.json }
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
            - { name: transport, mountPath: /etc/transport, readOnly: true }
      volumes:
        - { name: global, configMap: { name: drover-global } }
        - { name: transport, secret: { secretName: drover-gateway } }
