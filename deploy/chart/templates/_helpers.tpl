{{/* Common labels. Takes the root context, or a dict with "root" and "component". */}}
{{- define "drover.labels" -}}
{{- $root := .root | default . -}}
helm.sh/chart: {{ printf "%s-%s" $root.Chart.Name $root.Chart.Version | replace "+" "_" | trunc 63 | trimSuffix "-" }}
app.kubernetes.io/name: drover
app.kubernetes.io/instance: {{ $root.Release.Name }}
app.kubernetes.io/version: {{ $root.Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ $root.Release.Service }}
app.kubernetes.io/part-of: drover
{{- with .component }}
app.kubernetes.io/component: {{ . }}
{{- end }}
{{- with $root.Values.commonLabels }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/*
Selector labels for a component's pods. They match deploy/programs, so that Helm can adopt an installation from plain
manifests. Selectors are immutable. They omit the release name because a cluster has only one installation.
*/}}
{{- define "drover.selector" -}}
app.kubernetes.io/name: drover
app.kubernetes.io/component: {{ .component }}
{{- end }}

{{- define "drover.image" -}}
{{- $image := .Values.image -}}
{{- if $image.digest -}}
{{ $image.repository }}@{{ $image.digest }}
{{- else -}}
{{ $image.repository }}:{{ $image.tag | default .Chart.AppVersion }}
{{- end -}}
{{- end }}

{{/* "true" if Helm is connected to a cluster. Empty in `helm template`, `helm lint` and GitOps tools, where lookup returns nothing. */}}
{{- define "drover.isConnected" -}}
{{- if lookup "v1" "Namespace" "" "kube-system" }}true{{ end -}}
{{- end }}

{{/* Port of HOST:PORT. */}}
{{- define "drover.portOf" -}}
{{- regexFind "[0-9]+$" . -}}
{{- end }}

{{/* Port of a URL. */}}
{{- define "drover.portOfUrl" -}}
{{- $place := (urlParse .).host -}}
{{- regexFind ":[0-9]+$" $place | trimPrefix ":" | default (hasPrefix "https:" . | ternary "443" "80") -}}
{{- end }}

{{/* Formats a setting as an environment variable value. Helm parses YAML numbers as floats. */}}
{{- define "drover.text" -}}
{{- if kindIs "float64" . }}{{ printf "%.0f" . }}{{ else }}{{ toString . }}{{ end -}}
{{- end }}

{{- define "drover.webhookSecret" -}}
{{- $certificates := .Values.webhook.certificates -}}
{{- if eq $certificates.from "secret" }}{{ $certificates.secret }}{{ else }}drover-webhook-cert{{ end -}}
{{- end }}

{{/* The installed components, as a YAML list. */}}
{{- define "drover.programs" -}}
[bridge, worker{{ if .Values.server.enabled }}, server{{ end }}{{ if include "drover.console.enabled" . }}, console{{ end }}
{{- if include "drover.oceanbase.enabled" . }}, oceanbase-bridge, oceanbase-worker{{ end }}]
{{- end }}

{{/* A component's values, as JSON. Takes "root" and "name". Those of oceanbase-worker are under oceanbase.worker. */}}
{{- define "drover.valuesOf" -}}
{{- $values := .root.Values }}
{{- range splitList "-" .name }}{{ $values = index $values . }}{{ end }}
{{- toJson $values }}
{{- end }}

{{/* "true" if the console is installed. Values reused from an earlier chart have no console. */}}
{{- define "drover.console.enabled" -}}
{{- if (.Values.console | default dict).enabled }}true{{ end -}}
{{- end }}

{{/* Address of drover-server inside the cluster. */}}
{{- define "drover.serverUrl" -}}
https://drover-server.{{ .Release.Namespace }}.svc:8444
{{- end }}

{{/* "true" if the development server is installed. `helm upgrade --reuse-values` from chart 0.1 has no temporal.dev. */}}
{{- define "drover.temporalDev.enabled" -}}
{{- if dig "dev" "enabled" false .Values.temporal }}true{{ end -}}
{{- end }}

{{- define "drover.temporalDev.selector" -}}
app.kubernetes.io/name: drover-temporal-dev
{{- end }}

{{/* HOST:PORT of the Temporal frontend that Drover connects to. */}}
{{- define "drover.temporalAddress" -}}
{{- if include "drover.temporalDev.enabled" . -}}
drover-temporal-dev.{{ .Release.Namespace }}.svc:7233
{{- else -}}
{{ .Values.temporal.address | default "temporal-frontend.temporal:7233" }}
{{- end -}}
{{- end }}

{{/* "true" if the OceanBase operator is installed. Values reused from an earlier chart have no oceanbase. */}}
{{- define "drover.oceanbase.enabled" -}}
{{- if (.Values.oceanbase | default dict).enabled }}true{{ end -}}
{{- end }}
