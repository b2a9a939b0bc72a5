{{- /* The OceanBase operator: one program that runs as a bridge and as a worker, each with its own ServiceAccount. */}}
{{- define "drover.oceanbase-bridge.env" }}
- { name: DROVER_ONLY, value: bridge }
{{- if .Values.webhook.enabled }}
- { name: DROVER_WEBHOOK_HOST, value: '::' }
- { name: DROVER_WEBHOOK_PORT, value: {{ include "drover.webhookPort" . | quote }} }
- { name: DROVER_WEBHOOK_REGISTER, value: 'false' }
- { name: DROVER_WEBHOOK_CERTIFICATE_LIFE, value: {{ .Values.webhook.certificates.life }} }
{{- end }}
{{- include "drover.settings.env" .Values.oceanbase.settings }}
{{- end }}
{{- define "drover.oceanbase-worker.env" }}
- { name: DROVER_ONLY, value: worker }
- { name: OCEANBASE_SWITCH_SECONDS, value: {{ include "drover.text" .Values.oceanbase.switchSeconds | quote }} }
- { name: OCEANBASE_STATEMENT_SECONDS, value: {{ include "drover.text" .Values.oceanbase.statementSeconds | quote }} }
{{- include "drover.settings.env" .Values.oceanbase.settings }}
{{- end }}
{{- if include "drover.oceanbase.enabled" . }}
{{- $bridge := dict "root" . "component" "oceanbase-bridge" }}
{{- $worker := dict "root" . "component" "oceanbase-worker" }}
{{- $webhookPort := include "drover.webhookPort" . }}
{{- include "drover.program" (dict
  "root" . "name" "oceanbase-bridge" "main" "dist/programs/oceanbase.js" "graceSeconds" 45
  "account" "oceanbase-operator-bridge"
  "hostNetwork" .Values.oceanbase.bridgeHostNetwork
  "env" (include "drover.oceanbase-bridge.env" . | trim)
  "ports" (.Values.webhook.enabled | ternary (printf "- { name: webhook, containerPort: %s }" $webhookPort) "")
) }}
---
{{ include "drover.program" (dict
  "root" . "name" "oceanbase-worker" "main" "dist/programs/oceanbase.js" "graceSeconds" 45
  "account" "oceanbase-operator-worker"
  "stopsFirst" true
  "env" (include "drover.oceanbase-worker.env" . | trim)
) }}
{{- if .Values.webhook.enabled }}
---
apiVersion: v1
kind: Service
metadata:
  name: oceanbase-operator
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "drover.labels" $bridge | nindent 4 }}
spec:
  selector:
    {{- include "drover.selector" $bridge | nindent 4 }}
  ports:
    - { name: https, port: 443, targetPort: webhook }
{{- end }}
{{- /* The NetworkPolicy "drover" already allows probes, DNS, Temporal and the API server. */}}
{{- if .Values.networkPolicy.enabled }}
{{- if .Values.webhook.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: drover-oceanbase-bridge
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "drover.labels" $bridge | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "drover.selector" $bridge | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: {{ $webhookPort }} }]
{{- end }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: drover-oceanbase-worker
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "drover.labels" $worker | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "drover.selector" $worker | nindent 6 }}
  policyTypes: [Egress]
  egress:
    - ports: [{ port: 2881 }]
      {{- with .Values.oceanbase.networkPolicy.servers }}
      to:
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
{{- end }}
