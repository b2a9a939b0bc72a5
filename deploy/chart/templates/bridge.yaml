{{- /* The bridge starts runs and writes their status. It also serves the admission webhook and, if enabled, the codec endpoint. */}}
{{- $webhook := .Values.webhook }}
{{- $files := and $webhook.enabled (ne $webhook.certificates.from "bridge") }}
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
{{- end }}
{{- define "drover.bridge.ports" }}
{{- if .Values.webhook.enabled }}
- { name: webhook, containerPort: {{ include "drover.webhookPort" . }} }
{{- end }}
{{- if .Values.bridge.codec.enabled }}
- { name: codec, containerPort: 8082 }
{{- end }}
{{- end }}
{{- define "drover.bridge.volumes" }}
- name: webhook
  secret: { secretName: {{ include "drover.webhookSecret" . }}, defaultMode: 0440 }
{{- end }}
{{- include "drover.program" (dict
  "root" . "name" "bridge" "main" "dist/programs/crd-bridge.js" "graceSeconds" 45
  "hostNetwork" .Values.bridge.hostNetwork
  "env" (include "drover.bridge.env" . | trim)
  "ports" (include "drover.bridge.ports" . | trim)
  "volumes" ($files | ternary (include "drover.bridge.volumes" .) "")
  "mounts" ($files | ternary "- { name: webhook, mountPath: /etc/drover/webhook, readOnly: true }" "")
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
{{- if .Values.rbac.create }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: drover-codec
  labels:
    {{- include "drover.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: drover-codec
subjects:
  - kind: ServiceAccount
    name: drover-bridge
    namespace: {{ .Release.Namespace }}
{{- end }}
{{- end }}
