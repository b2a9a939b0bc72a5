{{- /* The bridge starts runs and writes their status. It also serves the admission webhook and, if enabled, the codec, alarm and git webhook endpoints. */}}
{{- $codec := .Values.bridge.codec }}
{{- define "drover.bridge.env" }}
{{- $webhook := .Values.webhook }}
{{- if $webhook.enabled }}
- { name: DROVER_WEBHOOK_HOST, value: '::' }
- { name: DROVER_WEBHOOK_PORT, value: {{ include "drover.webhookPort" . | quote }} }
# The chart owns the webhook configurations, so uninstalling removes them. The bridge injects the CA bundle.
- { name: DROVER_WEBHOOK_REGISTER, value: 'false' }
{{- if eq $webhook.certificates.from "bridge" }}
- { name: DROVER_WEBHOOK_CERTIFICATE_LIFE, value: {{ $webhook.certificates.life }} }
{{- else }}
- { name: DROVER_WEBHOOK_CERT, value: /etc/drover/webhook/tls.crt }
- { name: DROVER_WEBHOOK_KEY, value: /etc/drover/webhook/tls.key }
- { name: DROVER_WEBHOOK_CA, value: /etc/drover/webhook/ca.crt }
{{- end }}
{{- end }}
{{- with .Values.bridge.codec }}
{{- if .enabled }}
- { name: DROVER_CODEC_HOST, value: '::' }
- { name: DROVER_CODEC_PORT, value: '8082' }
- { name: DROVER_CODEC_ORIGINS, value: {{ join "," .origins | quote }} }
{{- end }}
{{- end }}
{{- if .Values.bridge.alarms.enabled }}
- { name: DROVER_ALARM_HOST, value: '::' }
- { name: DROVER_ALARM_PORT, value: '8083' }
- { name: DROVER_ALARM_CERT, value: /etc/drover/alarms/tls.crt }
- { name: DROVER_ALARM_KEY, value: /etc/drover/alarms/tls.key }
{{- end }}
{{- if .Values.bridge.vcsWebhooks.enabled }}
- { name: DROVER_VCS_WEBHOOK_HOST, value: '::' }
- { name: DROVER_VCS_WEBHOOK_PORT, value: '8084' }
{{- end }}
{{- end }}
{{- define "drover.bridge.ports" }}
{{- if .Values.webhook.enabled }}
- { name: webhook, containerPort: {{ include "drover.webhookPort" . }} }
{{- end }}
{{- if .Values.bridge.codec.enabled }}
- { name: codec, containerPort: 8082 }
{{- end }}
{{- if .Values.bridge.alarms.enabled }}
- { name: alarms, containerPort: 8083 }
{{- end }}
{{- if .Values.bridge.vcsWebhooks.enabled }}
- { name: vcs, containerPort: 8084 }
{{- end }}
{{- end }}
{{- $volumes := list }}
{{- $mounts := list }}
{{- $secrets := dict }}
{{- if and .Values.webhook.enabled (ne .Values.webhook.certificates.from "bridge") }}
{{- $_ := set $secrets "webhook" (include "drover.webhookSecret" .) }}
{{- end }}
{{- if .Values.bridge.alarms.enabled }}
{{- $_ := set $secrets "alarms" (quote .Values.bridge.alarms.tlsSecret) }}
{{- end }}
{{- range $name, $secret := $secrets }}
{{- $volumes = append $volumes (printf "- name: %s\n  secret: { secretName: %s, defaultMode: 0440 }" $name $secret) }}
{{- $mounts = append $mounts (printf "- { name: %s, mountPath: /etc/drover/%s, readOnly: true }" $name $name) }}
{{- end }}
{{- include "drover.program" (dict
  "root" . "name" "bridge" "main" "dist/programs/crd-bridge.js" "graceSeconds" 45
  "hostNetwork" .Values.bridge.hostNetwork
  "env" (include "drover.bridge.env" . | trim)
  "ports" (include "drover.bridge.ports" . | trim)
  "volumes" (join "\n" $volumes)
  "mounts" (join "\n" $mounts)
) }}
{{- if $codec.enabled }}
---
# Exposes the codec endpoint to users' browsers. Terminate TLS in front of it with an Ingress or a Gateway.
apiVersion: v1
kind: Service
metadata:
  name: drover-codec
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "drover.labels" (dict "root" . "component" "bridge") | nindent 4 }}
spec:
  selector:
    {{- include "drover.selector" (dict "component" "bridge") | nindent 4 }}
  ports:
    - { name: http, port: 80, targetPort: codec }
{{- end }}
{{- if .Values.bridge.alarms.enabled }}
---
# Receives Alertmanager's webhook for DRTriggers.
apiVersion: v1
kind: Service
metadata:
  name: drover-alarms
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "drover.labels" (dict "root" . "component" "bridge") | nindent 4 }}
spec:
  selector:
    {{- include "drover.selector" (dict "component" "bridge") | nindent 4 }}
  ports:
    - { name: https, port: 443, targetPort: alarms }
{{- end }}
{{- if .Values.bridge.vcsWebhooks.enabled }}
---
# Receives the webhooks of git hosts for Workspaces.
apiVersion: v1
kind: Service
metadata:
  name: drover-vcs
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "drover.labels" (dict "root" . "component" "bridge") | nindent 4 }}
spec:
  selector:
    {{- include "drover.selector" (dict "component" "bridge") | nindent 4 }}
  ports:
    - { name: http, port: 80, targetPort: vcs }
{{- end }}
{{- range $endpoint := list "codec" "alarms" }}
{{- if and $.Values.rbac.create (index $.Values.bridge $endpoint).enabled }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: drover-{{ $endpoint }}
  labels:
    {{- include "drover.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: drover-{{ $endpoint }}
subjects:
  - kind: ServiceAccount
    name: drover-bridge
    namespace: {{ $.Release.Namespace }}
{{- end }}
{{- end }}
