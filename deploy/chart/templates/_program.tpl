{{/*
The ServiceAccount, Deployment and PodDisruptionBudget of a component. Each component's template includes this with:

  root      the root context
  name      the component name: drover-<name>, component <name>, values as in drover.valuesOf
  account   the name of its ServiceAccount, if that is not drover-<name>
  main      its entry point in the image
  env       additional environment variables, as YAML
  ports     additional ports, which Services expose, as YAML
  volumes, mounts   additional volumes and volume mounts, as YAML
  graceSeconds      how long the process may take to stop
  hostNetwork       if true, the pod uses the node's network
  isAlone           if true, the old pod terminates before a new one starts
  stopsFirst        if true, all old pods are told to stop before a new one starts
  withoutToken      if true, the pod gets no ServiceAccount token

The server and the console get no Temporal settings or credentials: they are reachable from other networks and do not need
them.
*/}}
{{- define "drover.program" -}}
{{- $root := .root }}
{{- $name := printf "drover-%s" .name }}
{{- $values := include "drover.valuesOf" . | fromJson }}
{{- $account := .account | default $name }}
{{- $labels := include "drover.labels" (dict "root" $root "component" .name) }}
{{- $selector := include "drover.selector" (dict "component" .name) }}
{{- $isExposed := has .name (list "server" "console") }}
{{- $preStopSeconds := and (not (empty .ports)) (not .isAlone) | ternary 5 0 }}
{{- $volumes := concat ($isExposed | ternary "" (include "drover.volumes" .) | fromYamlArray) (.volumes | default "" | fromYamlArray) $values.extraVolumes }}
{{- $mounts := concat ($isExposed | ternary "" (include "drover.mounts" .) | fromYamlArray) (.mounts | default "" | fromYamlArray) $values.extraVolumeMounts }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $account }}
  namespace: {{ $root.Release.Namespace }}
  labels:
    {{- $labels | nindent 4 }}
  {{- with $values.serviceAccountAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- if .withoutToken }}
automountServiceAccountToken: false
{{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  namespace: {{ $root.Release.Namespace }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  replicas: {{ $values.replicas }}
  {{- if .isAlone }}
  strategy: { type: Recreate }
  {{- else if .stopsFirst }}
  # Its task queues are the same in every release, so an old pod would take the work of a new one.
  strategy: { type: RollingUpdate, rollingUpdate: { maxSurge: 0, maxUnavailable: 100% } }
  {{- else if .hostNetwork }}
  # A new pod cannot bind the node's ports until the old one is gone.
  strategy: { type: RollingUpdate, rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } }
  {{- end }}
  selector:
    matchLabels:
      {{- $selector | nindent 6 }}
  template:
    metadata:
      labels:
        {{- $labels | nindent 8 }}
        {{- with $values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with $values.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ $account }}
      {{- if .withoutToken }}
      automountServiceAccountToken: false
      {{- end }}
      terminationGracePeriodSeconds: {{ add .graceSeconds $preStopSeconds }}
      {{- with $root.Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $root.Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      {{- if .hostNetwork }}
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      {{- end }}
      securityContext:
        {{- include "drover.podSecurityContext" $root | nindent 8 }}
      {{- with $values.topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- range . }}
        {{- $own := dict "labelSelector" (dict "matchLabels" ($selector | fromYaml)) }}
        - {{ toYaml (mergeOverwrite $own .) | nindent 10 | trim }}
        {{- end }}
      {{- end }}
      {{- with $values.affinity }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: {{ .name }}
          image: {{ include "drover.image" $root | quote }}
          imagePullPolicy: {{ $root.Values.image.pullPolicy }}
          args: [{{ .main }}]
          env:
            {{- include "drover.env" . | trim | nindent 12 }}
            {{- with $values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - { name: health, containerPort: 8081 }
            {{- with .ports }}
            {{- . | nindent 12 }}
            {{- end }}
          {{- if $preStopSeconds }}
          # Services send new connections to a terminating pod until every node has seen the change.
          lifecycle:
            preStop: { sleep: { seconds: {{ $preStopSeconds }} } }
          {{- end }}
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
            {{- toYaml $values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          {{- with $mounts }}
          volumeMounts:
            {{- toYaml . | nindent 12 }}
          {{- end }}
      {{- with $volumes }}
      volumes:
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- $budget := $values.podDisruptionBudget }}
{{- if $budget.enabled }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  namespace: {{ $root.Release.Namespace }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  {{- if hasKey $budget "minAvailable" }}
  minAvailable: {{ $budget.minAvailable }}
  {{- else }}
  maxUnavailable: {{ $budget.maxUnavailable }}
  {{- end }}
  # Unready pods must not block a node drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- $selector | nindent 6 }}
{{- end }}
{{- end }}

{{/* OpenShift assigns the IDs itself and rejects fixed ones. Elsewhere, fsGroup lets the process read mounted Secrets. */}}
{{- define "drover.podSecurityContext" -}}
{{- $context := dict "runAsNonRoot" true "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- if .Values.podSecurityContext }}
{{- $context = mergeOverwrite $context .Values.podSecurityContext }}
{{- else if not (.Capabilities.APIVersions.Has "security.openshift.io/v1") }}
{{- $context = merge $context (dict "runAsUser" 1000 "runAsGroup" 1000 "fsGroup" 1000) }}
{{- end }}
{{- toYaml $context }}
{{- end }}

{{/* Values reused from an earlier chart have no port. */}}
{{- define "drover.webhookPort" -}}
{{ .Values.webhook.port | default 9443 }}
{{- end }}

{{/* All environment variables that the chart sets for a component. */}}
{{- define "drover.env" -}}
{{- /* The console's variables have a prefix of their own, and it shares no setting with the other components. */}}
{{- if eq .name "console" }}
{{ .env }}
{{- else }}
{{- include "drover.sharedEnv" . }}
{{- end }}
{{- end }}

{{- define "drover.sharedEnv" -}}
{{- $root := .root }}
{{- $temporal := $root.Values.temporal }}
{{- $tls := $temporal.tls }}
{{- $isOperator := hasPrefix "oceanbase-" .name }}
{{- if ne .name "server" }}
- { name: TEMPORAL_ADDRESS, value: {{ include "drover.temporalAddress" $root | quote }} }
- { name: TEMPORAL_NAMESPACE, value: {{ $temporal.namespace | quote }} }
{{- if $tls.enabled }}
- { name: TEMPORAL_TLS, value: 'true' }
{{- with $tls.serverName }}
- { name: TEMPORAL_TLS_SERVER_NAME, value: {{ . | quote }} }
{{- end }}
{{- if $tls.caSecret }}
- { name: TEMPORAL_TLS_SERVER_CA_CERT_PATH, value: /etc/drover/temporal-ca/ca.crt }
{{- end }}
{{- if $tls.clientSecret }}
- { name: TEMPORAL_TLS_CLIENT_CERT_PATH, value: /etc/drover/temporal-client/tls.crt }
- { name: TEMPORAL_TLS_CLIENT_KEY_PATH, value: /etc/drover/temporal-client/tls.key }
{{- end }}
{{- end }}
{{- if $temporal.apiKey.secret }}
- { name: TEMPORAL_API_KEY_PATH, value: /etc/drover/temporal-api-key/key }
{{- end }}
{{- if $root.Values.encryption.secret }}
- { name: DROVER_ENCRYPTION_KEYS, value: /etc/drover/encryption }
{{- end }}
{{- end }}
{{- if has .name (list "bridge" "worker") }}
{{- with $root.Values.acceptUnsealedUntil }}
- { name: DROVER_ACCEPT_UNSEALED_UNTIL, value: {{ . | quote }} }
{{- end }}
{{- if $root.Values.server.enabled }}
- { name: DROVER_IAC_SERVER_URL, value: {{ include "drover.serverUrl" $root | quote }} }
- { name: DROVER_IAC_SERVER_TOKEN, value: /etc/drover/server/token }
- { name: DROVER_IAC_SERVER_CA, value: /etc/drover/server/ca.crt }
{{- end }}
{{- end }}
{{- include "drover.journal.env" . }}
{{- with $root.Values.tracing }}
{{- if .endpoint }}
- { name: OTEL_EXPORTER_OTLP_ENDPOINT, value: {{ .endpoint | quote }} }
- { name: OTEL_EXPORTER_OTLP_PROTOCOL, value: {{ .protocol }} }
{{- with .headersSecret }}
- name: OTEL_EXPORTER_OTLP_HEADERS
  valueFrom: { secretKeyRef: { name: {{ . }}, key: headers } }
{{- end }}
- { name: OTEL_TRACES_SAMPLER, value: parentbased_traceidratio }
- { name: OTEL_TRACES_SAMPLER_ARG, value: {{ toString .ratio | quote }} }
- { name: OTEL_RESOURCE_ATTRIBUTES, value: {{ printf "k8s.namespace.name=%s" $root.Release.Namespace | quote }} }
{{- end }}
{{- end }}
{{- if and $root.Values.monitoring.exemplars (not $isOperator) }}
- { name: DROVER_METRICS_EXEMPLARS, value: 'true' }
{{- end }}
{{- if and $root.Values.profiles.enabled (not $isOperator) }}
- { name: DROVER_PROFILE_PORT, value: '6060' }
{{- end }}
- { name: DROVER_LOG_LEVEL, value: {{ $root.Values.logLevel }} }
- { name: DROVER_HEALTH_HOST, value: '::' }
- { name: DROVER_HEALTH_PORT, value: '8081' }
{{- with .env }}
{{ . }}
{{- end }}
{{- include "drover.settings.env" (include "drover.valuesOf" . | fromJson).settings }}
{{- end }}

{{/* The environment variables for a map of flags. */}}
{{- define "drover.settings.env" -}}
{{- range $flag, $value := . }}
- { name: DROVER_{{ $flag | replace "-" "_" | upper }}, value: {{ include "drover.text" $value | quote }} }
{{- end }}
{{- end }}

{{/* Secret volumes of the components that connect to Temporal. Takes "root" and "name". */}}
{{- define "drover.volumes" -}}
{{- $tls := .root.Values.temporal.tls }}
{{- if and $tls.enabled $tls.caSecret }}
- name: temporal-ca
  secret: { secretName: {{ $tls.caSecret }}, items: [{ key: {{ $tls.caKey }}, path: ca.crt }] }
{{- end }}
{{- if and $tls.enabled $tls.clientSecret }}
- name: temporal-client
  secret: { secretName: {{ $tls.clientSecret }}, defaultMode: 0440 }
{{- end }}
{{- with .root.Values.temporal.apiKey.secret }}
- name: temporal-api-key
  secret: { secretName: {{ . }}, defaultMode: 0440, items: [{ key: {{ $.root.Values.temporal.apiKey.key }}, path: key }] }
{{- end }}
{{- if and .root.Values.server.enabled (has .name (list "bridge" "worker")) }}
- name: server
  projected:
    sources:
      - serviceAccountToken: { audience: drover-server, path: token, expirationSeconds: 3600 }
      - secret: { name: {{ .root.Values.server.tlsSecret }}, items: [{ key: ca.crt, path: ca.crt }] }
{{- end }}
{{- include "drover.journal.volumes" . }}
{{- with .root.Values.encryption.secret }}
- name: encryption
  secret: { secretName: {{ . }}, defaultMode: 0440 }
{{- end }}
{{- end }}

{{- define "drover.mounts" -}}
{{- $tls := .root.Values.temporal.tls }}
{{- if and $tls.enabled $tls.caSecret }}
- { name: temporal-ca, mountPath: /etc/drover/temporal-ca, readOnly: true }
{{- end }}
{{- if and $tls.enabled $tls.clientSecret }}
- { name: temporal-client, mountPath: /etc/drover/temporal-client, readOnly: true }
{{- end }}
{{- if .root.Values.temporal.apiKey.secret }}
- { name: temporal-api-key, mountPath: /etc/drover/temporal-api-key, readOnly: true }
{{- end }}
{{- if and .root.Values.server.enabled (has .name (list "bridge" "worker")) }}
- { name: server, mountPath: /etc/drover/server, readOnly: true }
{{- end }}
{{- include "drover.journal.mounts" . }}
{{- if .root.Values.encryption.secret }}
- { name: encryption, mountPath: /etc/drover/encryption, readOnly: true }
{{- end }}
{{- end }}
