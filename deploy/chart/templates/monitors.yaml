{{- /* Prometheus Operator monitors. Every component serves /metrics on its health port. */}}
{{- $programs := include "drover.programs" . | fromYamlArray }}
{{- with .Values.monitoring }}
{{- if .podMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: drover
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "drover.labels" $ | nindent 4 }}
    {{- with .podMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels: { app.kubernetes.io/name: drover }
  podMetricsEndpoints:
    - { port: health, path: /metrics, interval: {{ .podMonitor.interval }} }
{{- end }}
{{- if .serviceMonitor.enabled }}
{{- range $programs }}
---
apiVersion: v1
kind: Service
metadata:
  name: drover-{{ . }}-metrics
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "drover.labels" (dict "root" $ "component" .) | nindent 4 }}
    drover.dev/metrics: 'true'
spec:
  clusterIP: None
  selector:
    {{- include "drover.selector" (dict "component" .) | nindent 4 }}
  ports:
    - { name: metrics, port: 8081, targetPort: health }
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: drover
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "drover.labels" $ | nindent 4 }}
    {{- with .serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels: { drover.dev/metrics: 'true' }
  endpoints:
    - { port: metrics, path: /metrics, interval: {{ .serviceMonitor.interval }} }
{{- end }}
{{- end }}
