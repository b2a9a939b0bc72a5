{{- /* drover-server stores the state, plans and records of Terraform runs. */}}
{{- define "drover.server.env" }}
{{- $server := .Values.server }}
{{- with $server.store.databaseSecret }}
- name: DROVER_STORE_URL
  valueFrom: { secretKeyRef: { name: {{ . }}, key: url } }
{{- else }}
- { name: DROVER_STORE_DIR, value: /var/lib/drover/store }
{{- end }}
- { name: DROVER_STORE_KEYS, value: /etc/drover/keys }
- { name: DROVER_HOST, value: '::' }
- { name: DROVER_TLS_CERT, value: /etc/drover/tls/tls.crt }
- { name: DROVER_TLS_KEY, value: /etc/drover/tls/tls.key }
- { name: DROVER_BRIDGE_ACCOUNT, value: {{ .Release.Namespace }}/drover-bridge }
- { name: DROVER_WORKER_ACCOUNT, value: {{ .Release.Namespace }}/drover-worker }
{{- if $server.logApiTokens }}
- { name: DROVER_LOG_API_TOKENS, value: 'true' }
{{- end }}
{{- with $server.publicUrl }}
- { name: DROVER_PUBLIC_URL, value: {{ . | quote }} }
- { name: DROVER_PUBLIC_HOST, value: '::' }
- { name: DROVER_PUBLIC_TLS_CERT, value: /etc/drover/tls/tls.crt }
- { name: DROVER_PUBLIC_TLS_KEY, value: /etc/drover/tls/tls.key }
{{- end }}
{{- end }}
{{- define "drover.server.ports" }}
- { name: https, containerPort: 8444 }
{{- if .publicUrl }}
- { name: tasks, containerPort: 8445 }
{{- end }}
{{- end }}
{{- define "drover.server.volumes" }}
- name: keys
  secret: { secretName: {{ .keysSecret }}, defaultMode: 0440 }
- name: tls
  secret: { secretName: {{ .tlsSecret }}, defaultMode: 0440 }
{{- with .store.claim }}
- name: store
  persistentVolumeClaim: { claimName: {{ . }} }
{{- end }}
{{- end }}
{{- define "drover.server.mounts" }}
- { name: keys, mountPath: /etc/drover/keys, readOnly: true }
- { name: tls, mountPath: /etc/drover/tls, readOnly: true }
{{- if .store.claim }}
- { name: store, mountPath: /var/lib/drover }
{{- end }}
{{- end }}
{{- $server := .Values.server }}
{{- if $server.enabled }}
{{- $namespace := .Release.Namespace }}
{{- $labels := include "drover.labels" (dict "root" . "component" "server") }}
{{- $selector := include "drover.selector" (dict "component" "server") }}
{{- include "drover.program" (dict
  "root" . "name" "server" "main" "dist/programs/drover-server.js" "graceSeconds" 30
  "isAlone" (not (empty $server.store.claim))
  "env" (include "drover.server.env" . | trim)
  "ports" (include "drover.server.ports" $server | trim)
  "volumes" (include "drover.server.volumes" $server)
  "mounts" (include "drover.server.mounts" $server)
) }}
---
apiVersion: v1
kind: Service
metadata:
  name: drover-server
  namespace: {{ $namespace }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  selector:
    {{- $selector | nindent 4 }}
  ports:
    - { name: https, port: 8444, targetPort: https, appProtocol: https }
    {{- if $server.publicUrl }}
    - { name: tasks, port: 8445, targetPort: tasks, appProtocol: https }
    {{- end }}
---
# The CLI discovers the server here.
apiVersion: v1
kind: ConfigMap
metadata:
  name: drover-server
  namespace: {{ $namespace }}
  labels:
    {{- $labels | nindent 4 }}
data:
  url: {{ $server.url | default (include "drover.serverUrl" .) | quote }}
  logApiTokens: {{ $server.logApiTokens | default false | toString | quote }}
{{- with $server.issuer }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: drover-server
  namespace: {{ $namespace }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  secretName: {{ $server.tlsSecret }}
  # localhost is for kubectl port-forward.
  dnsNames: [drover-server.{{ $namespace }}.svc, localhost]
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
  usages: [server auth]
  issuerRef:
    {{- toYaml . | nindent 4 }}
{{- end }}
{{- if .Values.rbac.create }}
---
# The server only authenticates and authorizes its callers.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: drover-server
  labels:
    {{- $labels | nindent 4 }}
rules:
  - { apiGroups: [authentication.k8s.io], resources: [tokenreviews], verbs: [create] }
  - { apiGroups: [authorization.k8s.io], resources: [subjectaccessreviews], verbs: [create] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: drover-server
  labels:
    {{- $labels | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: drover-server }
subjects:
  - { kind: ServiceAccount, name: drover-server, namespace: {{ $namespace }} }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: drover-server-address
  namespace: {{ $namespace }}
  labels:
    {{- $labels | nindent 4 }}
rules:
  - { apiGroups: [''], resources: [configmaps], resourceNames: [drover-server], verbs: [get] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: drover-server-address
  namespace: {{ $namespace }}
  labels:
    {{- $labels | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: drover-server-address }
subjects:
  - { apiGroup: rbac.authorization.k8s.io, kind: Group, name: 'system:authenticated' }
{{- end }}
{{- if .Values.networkPolicy.enabled }}
---
# Jobs in any namespace, agents and users connect to the server, each with a token.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: drover-server
  namespace: {{ $namespace }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- $selector | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{ port: 8444 }{{ if $server.publicUrl }}, { port: 8445 }{{ end }}]
  {{- if $server.store.databaseSecret }}
  egress:
    - ports: [{ port: {{ .Values.networkPolicy.databasePort }} }]
      {{- with .Values.networkPolicy.database }}
      to:
        {{- toYaml . | nindent 8 }}
      {{- end }}
  {{- end }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: drover-to-server
  namespace: {{ $namespace }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: drover }
  policyTypes: [Egress]
  egress:
    - to:
        - podSelector:
            matchLabels:
              {{- $selector | nindent 14 }}
      ports: [{ port: 8444 }]
{{- end }}
{{- end }}
