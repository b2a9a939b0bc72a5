# drover-server with a database store. It holds the state, plans and records of Terraform runs
# (docs/terraform/server.md). It requires three Secrets in drover-system: drover-server-keys (the keyring: one entry per
# key, plus "active"), drover-server-store (url, for PostgreSQL 15 or later) and drover-server-tls (tls.crt, tls.key and
# ca.crt, for the host name below).
apiVersion: v1
kind: ServiceAccount
metadata:
  name: drover-server
  namespace: drover-system
---
# The server only authenticates and authorizes its callers. It needs no other access to the cluster.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-server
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
  name: drover-server
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: drover-server
subjects:
  - kind: ServiceAccount
    name: drover-server
    namespace: drover-system
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: drover-server
  namespace: drover-system
  labels: &labels
    app.kubernetes.io/name: drover
    app.kubernetes.io/component: server
spec:
  replicas: 2
  selector:
    matchLabels: *labels
  template:
    metadata:
      labels: *labels
    spec:
      serviceAccountName: drover-server
      # Lets in-flight requests finish.
      terminationGracePeriodSeconds: 35
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        # Lets the process read mounted Secrets.
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: server
          image: drover:0.5.0
          args: [dist/programs/drover-server.js]
          env:
            - name: DROVER_STORE_URL
              valueFrom: { secretKeyRef: { name: drover-server-store, key: url } }
            - { name: DROVER_STORE_KEYS, value: /etc/drover/keys }
            - { name: DROVER_HOST, value: '::' }
            - { name: DROVER_TLS_CERT, value: /etc/drover/tls/tls.crt }
            - { name: DROVER_TLS_KEY, value: /etc/drover/tls/tls.key }
            - { name: DROVER_HEALTH_HOST, value: '::' }
            - { name: DROVER_HEALTH_PORT, value: '8081' }
          ports:
            - { name: https, containerPort: 8444 }
            - { name: health, containerPort: 8081 }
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
            requests: { cpu: 100m, memory: 128Mi }
            limits: { memory: 256Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: keys, mountPath: /etc/drover/keys, readOnly: true }
            - { name: tls, mountPath: /etc/drover/tls, readOnly: true }
      volumes:
        - name: keys
          secret: { secretName: drover-server-keys, defaultMode: 0440 }
        - name: tls
          secret: { secretName: drover-server-tls, defaultMode: 0440 }
---
apiVersion: v1
kind: Service
metadata:
  name: drover-server
  namespace: drover-system
spec:
  selector:
    app.kubernetes.io/name: drover
    app.kubernetes.io/component: server
  ports:
    - { name: https, port: 8444, targetPort: https }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: drover-server
  namespace: drover-system
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: drover
      app.kubernetes.io/component: server
---
# The CLI discovers the server here.
apiVersion: v1
kind: ConfigMap
metadata:
  name: drover-server
  namespace: drover-system
data:
  url: https://drover-server.drover-system:8444
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: drover-server-address
  namespace: drover-system
rules:
  - apiGroups: ['']
    resources: [configmaps]
    resourceNames: [drover-server]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: drover-server-address
  namespace: drover-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: drover-server-address
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: system:authenticated
---
# The bridge, the worker, runner Jobs in any namespace and users' Terraform engines connect to the server with a token.
# The server connects to its database and, through drover-both in deploy/programs/network-policy.yaml, to the API
# server. Narrow the database rule to your database.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: drover-server
  namespace: drover-system
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: drover, app.kubernetes.io/component: server }
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{ port: 8444 }]
  egress:
    - ports: [{ port: 5432 }]
---
# Lets the bridge and the worker connect to the server.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: drover-to-server
  namespace: drover-system
spec:
  podSelector:
    matchExpressions:
      - { key: app.kubernetes.io/component, operator: In, values: [bridge, worker] }
  policyTypes: [Egress]
  egress:
    - to:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: drover, app.kubernetes.io/component: server }
      ports: [{ port: 8444 }]
