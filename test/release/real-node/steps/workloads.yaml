# The pods web-0 and web-1, which serve these scripts, and what a plan needs to reach them.
apiVersion: v1
kind: ConfigMap
metadata: { name: web }
data:
  echo: |
    #!/bin/sh
    printf 'Content-Type: text/plain\r\n\r\n%s|' "$HTTP_X_TOKEN"
    head -c "${CONTENT_LENGTH:-0}"
  large: |
    #!/bin/sh
    printf 'Content-Type: text/plain\r\n\r\n'
    yes | head -c "$QUERY_STRING"
  slow: |
    #!/bin/sh
    printf 'Content-Type: text/plain\r\n\r\nthe first half'
    echo >> "/tmp/$QUERY_STRING"
    sleep 600
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: web }
spec:
  replicas: 2
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      terminationGracePeriodSeconds: 1
      securityContext:
        { runAsNonRoot: true, runAsUser: 1000, fsGroup: 1000, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: server
          image: busybox:1
          command: [httpd, -f, -p, '8080', -h, /www]
          ports: [{ name: http, containerPort: 8080 }]
          resources: { requests: { cpu: 50m } }
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          volumeMounts: [{ name: scripts, mountPath: /www/cgi-bin }]
      volumes: [{ name: scripts, configMap: { name: web, defaultMode: 365 } }]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { statefulset.kubernetes.io/pod-name: web-0 }
  ports: [{ name: http, port: 80, targetPort: http }, { name: closed, port: 81 }]
---
apiVersion: v1
kind: Service
metadata: { name: empty }
spec:
  selector: { app: none }
  ports: [{ port: 80 }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: steps }
rules:
  - { apiGroups: [''], resources: [pods, pods/log, services, events], verbs: [get, list, watch] }
  - { apiGroups: [''], resources: [pods/exec, pods/portforward], verbs: [get, create] }
  - { apiGroups: [''], resources: [secrets], verbs: [create] }
  - { apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list] }
  - { apiGroups: [batch], resources: [jobs], verbs: [get, list, watch, create, patch, delete] }
