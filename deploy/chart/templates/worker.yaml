{{- /* The worker runs actions. Its root filesystem is read-only, so it downloads Terraform configurations to /tmp. */}}
{{- define "drover.worker.env" }}
{{- $egress := .Values.egress }}
{{- $never := $egress.never }}
{{- if .Values.webhook.enabled }}{{ $never = prepend $never (printf "drover-webhook.%s:443" .Release.Namespace) }}{{ end }}
{{- if .Values.bridge.codec.enabled }}{{ $never = prepend $never (printf "drover-codec.%s:80" .Release.Namespace) }}{{ end }}
{{- if .Values.bridge.alarms.enabled }}{{ $never = prepend $never (printf "drover-alarms.%s:443" .Release.Namespace) }}{{ end }}
{{- if and .Values.webhook.enabled (include "drover.oceanbase.enabled" .) }}{{ $never = prepend $never (printf "oceanbase-operator.%s:443" .Release.Namespace) }}{{ end }}
{{- if include "drover.console.enabled" . }}
{{- /* Not console.url: that would also block every application that shares the address of its Ingress. */}}
{{- $never = prepend $never (printf "drover-console.%s:80" .Release.Namespace) }}
- { name: DROVER_CONSOLE_URL, value: {{ .Values.console.url | quote }} }
{{- end }}
- { name: DROVER_SHUTDOWN_GRACE_SECONDS, value: {{ include "drover.text" .Values.worker.shutdownGraceSeconds | quote }} }
{{- if and .Values.temporal.ui (not (include "drover.temporalDev.enabled" .)) }}
- { name: DROVER_TEMPORAL_UI, value: {{ .Values.temporal.ui | quote }} }
{{- end }}
{{- with $egress.allow }}
- { name: DROVER_EGRESS_ALLOW, value: {{ join "," . | quote }} }
{{- end }}
{{- with $egress.deny }}
- { name: DROVER_EGRESS_DENY, value: {{ join "," . | quote }} }
{{- end }}
{{- with $never }}
- { name: DROVER_EGRESS_NEVER, value: {{ join "," . | quote }} }
{{- end }}
{{- end }}
{{- include "drover.program" (dict
  "root" . "name" "worker" "main" "dist/programs/worker.js"
  "graceSeconds" (add 15 .Values.worker.shutdownGraceSeconds)
  "env" (include "drover.worker.env" . | trim)
  "volumes" "- { name: tmp, emptyDir: {} }"
  "mounts" "- { name: tmp, mountPath: /tmp }"
) }}
