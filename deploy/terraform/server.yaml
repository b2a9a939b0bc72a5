# drover-server on a database: where states, plans and records of Terraform runs are (docs/terraform/server.md). It needs three Secrets
# in drover-system: drover-server-keys (the ring: one entry for each key, and "active"), drover-server-store (url, of
# PostgreSQL 15 or newer) and drover-server-tls (tls.crt, tls.key, ca.crt, for the name below).
apiVersion: v1
kind: ServiceAccount
metadata:
  name: drover-server
  namespace: drover-system
---
# Who somebody is, and what they may: nothing else of a cluster concerns it.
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
      # Requests that go on may end.
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        # Reads what is mounted from Secrets.
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: server
          image: drover:0.2.0
          args: [dist/programs/drover-server.js]
          env:
            - name: DROVER_STORE_URL
              valueFrom: { secretKeyRef: { name: drover-server-store, key: url } }
            - { name: DROVER_STORE_KEYS, value: /etc/drover/keys }
            - { name: DROVER_HOST, value: 0.0.0.0 }
            - { name: DROVER_TLS_CERT, value: /etc/drover/tls/tls.crt }
            - { name: DROVER_TLS_KEY, value: /etc/drover/tls/tls.key }
            - { name: DROVER_HEALTH_HOST, value: 0.0.0.0 }
            - { name: DROVER_HEALTH_PORT, value: '8081' }
          ports:
            - { name: https, containerPort: 8444 }
            - { name: health, containerPort: 8081 }
          livenessProbe:
            httpGet: { path: /healthz, port: health }
            periodSeconds: 10
          readinessProbe:
            httpGet: { path: /readyz, port: health }
            periodSeconds: 5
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
# Where the command line finds it.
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
# Bridge, worker, runners in Jobs of any namespace and people's engines reach it, with a token. It reaches its database, and
# by drover-both of deploy/programs/network-policy.yaml the API server; narrow the database to yours.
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
# Bridge and worker reach it.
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
