{{/* NetworkPolicy egress rules that every component needs. Each takes the root context. */}}
{{- define "drover.egress.dns" -}}
{{- with .Values.networkPolicy }}
# OpenShift runs DNS in its own namespace, on port 5353.
{{- $isOpenShift := $.Capabilities.APIVersions.Has "security.openshift.io/v1" }}
- to:
    {{- with .dns }}
    {{- toYaml . | nindent 4 }}
    {{- else }}
    - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: {{ $isOpenShift | ternary "openshift-dns" "kube-system" }} } }
    {{- end }}
  ports:
    {{- range .dnsPorts | default ($isOpenShift | ternary (list 53 5353) (list 53)) }}
    - { port: {{ . }}, protocol: UDP }
    - { port: {{ . }}, protocol: TCP }
    {{- end }}
{{- end }}
{{- end }}

{{- define "drover.egress.apiServer" -}}
{{- with .Values.networkPolicy }}
# The API server usually cannot be selected as a pod.
- ports:
    {{- range .apiServerPorts }}
    - port: {{ . }}
    {{- end }}
  {{- with .apiServer }}
  to:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
{{- end }}
