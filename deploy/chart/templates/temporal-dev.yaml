{{- /*
Temporal's development server: one process with SQLite on one volume and no authentication. NOT FOR PRODUCTION.

Its name label differs from Drover's, so that Drover's monitors and network policies do not select it.
*/}}
{{- if include "drover.temporalDev.enabled" . }}
{{- $dev := .Values.temporal.dev }}
{{- $name := "drover-temporal-dev" }}
{{- $selector := include "drover.temporalDev.selector" . }}
{{- $labels := mergeOverwrite (include "drover.labels" . | fromYaml) (fromYaml $selector) | toYaml }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- $labels | nindent 4 }}
  annotations:
    # Executions outlive the release, so their workflow histories must too.
    helm.sh/resource-policy: keep
spec:
  accessModes: [ReadWriteOnce]
  {{- with $dev.storage.className }}
  storageClassName: {{ . | quote }}
  {{- end }}
  resources:
    requests: { storage: {{ $dev.storage.size | quote }} }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- $labels | nindent 4 }}
  annotations:
    kubernetes.io/description: Temporal development server. Not for production.
spec:
  # Only one process may open the SQLite database.
  replicas: 1
  strategy: { type: Recreate }
  selector:
    matchLabels:
      {{- $selector | nindent 6 }}
  template:
    metadata:
      labels:
        {{- $labels | nindent 8 }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      securityContext:
        {{- include "drover.podSecurityContext" . | nindent 8 }}
      {{- with $dev.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $dev.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: temporal
          image: {{ $dev.image | quote }}
          args:
            - server
            - start-dev
            - --ip=0.0.0.0
            - --port=7233
            # The Web UI has no login, so only kubectl port-forward reaches it.
            - --ui-ip=127.0.0.1
            - --ui-port=8233
            - --ui-disable-news-fetch
            - {{ printf "--namespace=%s" .Values.temporal.namespace | quote }}
            - --db-filename=/var/lib/temporal/temporal.db
            - --sqlite-pragma=journal_mode=WAL
            - --log-level=warn
            # The settings of deploy/temporal/dynamic-config.yaml, which explains them.
            - --dynamic-config-value=history.transferProcessorMaxPollRPS=2000
            - --dynamic-config-value=history.timerProcessorMaxPollRPS=2000
            - --dynamic-config-value=history.outboundProcessorMaxPollRPS=2000
            - --dynamic-config-value=history.timerProcessorMaxTimeShift="10ms"
            - --dynamic-config-value=frontend.enableServerVersionCheck=false
          env:
            # The server stores its cluster ID in the home directory.
            - { name: HOME, value: /var/lib/temporal }
            # The server does not start without a user name, and another image may have none for user 1000.
            - { name: USER, value: temporal }
          ports:
            - { name: grpc, containerPort: 7233 }
          readinessProbe:
            tcpSocket: { port: grpc }
            periodSeconds: 2
          resources:
            {{- toYaml $dev.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/temporal }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: data, persistentVolumeClaim: { claimName: {{ $name }} } }
        - { name: tmp, emptyDir: {} }
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  selector:
    {{- $selector | nindent 4 }}
  ports:
    - { name: grpc, port: 7233, targetPort: grpc }
{{- if .Values.networkPolicy.enabled }}
---
# Only bridges and workers reach the server, and it opens no connections.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- $selector | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        {{- range without (include "drover.programs" . | fromYamlArray) "server" "console" }}
        - podSelector:
            matchLabels:
              {{- include "drover.selector" (dict "component" .) | nindent 14 }}
        {{- end }}
      ports: [{ port: 7233 }]
{{- end }}
{{- end }}
