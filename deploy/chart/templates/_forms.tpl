{{/*
The formats of string values. They are checked here and not in the schema, because a schema error could report only that
a pattern does not match.
*/}}
{{- define "drover.forms" -}}
address:
  pattern: '^(\[[0-9a-fA-F:.]+\]|[^\s:/@]+):[0-9]{1,5}$'
  write: HOST:PORT without a scheme, such as temporal-frontend.temporal:7233
buildId:
  pattern: '^[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?$'
  write: at most 63 letters, digits, dots, dashes and underscores, such as 0.1.0-blue
consoleUrl:
  pattern: '^(https://[A-Za-z0-9.:\[\]-]+|http://(localhost|127\.0\.0\.1)(:[0-9]{1,5})?)/?$'
  write: 'the address that users open, without a path: https://HOST, or http://localhost:PORT for kubectl port-forward'
digest:
  pattern: '^sha256:[0-9a-f]{64}$'
  write: 'sha256: and 64 hexadecimal digits'
duration:
  pattern: '^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$'
  write: a duration, such as 500ms, 30s or 2m
group:
  pattern: '^[a-z0-9-]+(\.[a-z0-9-]+)+$'
  write: an API group, such as oceanbase.oceanbase.com
host:
  pattern: '^[^\s,/]+(/[0-9]{1,3})?$'
  write: 'one host, *.domain, IP address or CIDR, without a scheme, path, spaces or commas'
hours:
  pattern: '^[1-9][0-9]*h$'
  write: whole hours, such as 2160h
image:
  pattern: '^\S+$'
  write: an image with its tag or digest, such as temporalio/temporal:1.9.1
moment:
  pattern: '^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}(:[0-9]{2}(\.[0-9]+)?)?(Z|[+-][0-9]{2}:[0-9]{2})$'
  write: an RFC 3339 timestamp, such as 2027-01-31T12:00:00Z
name:
  pattern: '^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$'
  write: 'a Kubernetes name: lowercase letters, digits, dashes and dots'
namespace:
  pattern: '^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$'
  write: 'a Kubernetes namespace: at most 63 lowercase letters, digits and dashes'
origin:
  pattern: '^https?://[^\s,/]+$'
  write: an origin without a path, such as https://temporal.example.com
place:
  pattern: '^(https?://[^\s,]+|[^\s,/]+(/[0-9]{1,3})?:[0-9]{1,5})$'
  write: 'HOST:PORT, where HOST may be a name, *.domain, an address or a CIDR, or a URL'
range:
  pattern: '^[0-9a-fA-F:.]+/[0-9]{1,3}$'
  write: a CIDR, such as 10.244.0.0/16
repository:
  pattern: '^[^\s@]+$'
  write: a repository, such as registry.example.com/drover
scope:
  pattern: '^[^\s,]+$'
  write: one scope, without spaces or commas
parameter:
  pattern: '^[\w.-]+=[^,]+$'
  write: NAME=VALUE, without commas
secureOrigin:
  pattern: '^https://[^\s,/@]+$'
  write: https:// and a host without a path, such as https://drover.example.com
secureUrl:
  pattern: '^https://[A-Za-z0-9.-]+(:[0-9]{1,5})?(/\S*)?$'
  write: an https URL, such as https://login.example.com/realms/ops
share:
  pattern: '^([0-9]|[1-9][0-9]|100)%$'
  write: a number, or a percentage such as 50%
size:
  pattern: '^[0-9]+(\.[0-9]+)?([KMGTP]i|[kMGTP])$'
  write: a size with a unit, such as 2Gi
someName:
  pattern: '^\S(.*\S)?$'
  write: a name
tag:
  pattern: '^[A-Za-z0-9_][A-Za-z0-9_.-]{0,127}$'
  write: 'a tag: at most 128 letters, digits, dots, dashes and underscores'
temporalNamespace:
  pattern: '^[A-Za-z0-9][A-Za-z0-9_.-]{1,254}$'
  write: 'a Temporal namespace: at least two letters, digits, dots, dashes and underscores'
url:
  pattern: '^https?://[^\s,]+$'
  write: a URL, such as http://collector.observability:4318
variable:
  pattern: '^[A-Za-z_][A-Za-z0-9_]*$'
  write: 'an environment variable name: letters, digits and underscores, not starting with a digit'
{{- end }}

{{/* Reports string values that do not match their format, one per line. */}}
{{- define "drover.problems.forms" -}}
{{- $forms := include "drover.forms" . | fromYaml }}
{{- range include "drover.texts" . | fromJsonArray }}
{{- $form := index $forms .form }}
{{- if and (not (and .optional (eq .text ""))) (not (regexMatch $form.pattern .text)) }}
{{ .at }} is "{{ .text }}": use {{ $form.write }}{{ if .optional }}, or leave it empty{{ end }}
{{- end }}
{{- end }}
{{- end }}

{{/* All string values that have a format, as JSON: [{ at, text, form, optional }]. */}}
{{- define "drover.texts" -}}
{{- $v := .Values }}
{{- $texts := list
  (dict "at" "image.repository" "text" $v.image.repository "form" "repository")
  (dict "at" "image.tag" "text" $v.image.tag "form" "tag" "optional" true)
  (dict "at" "image.digest" "text" $v.image.digest "form" "digest" "optional" true)
  (dict "at" "temporal.address" "text" $v.temporal.address "form" "address" "optional" true)
  (dict "at" "temporal.namespace" "text" $v.temporal.namespace "form" "temporalNamespace")
  (dict "at" "temporal.ui" "text" $v.temporal.ui "form" "address" "optional" true)
  (dict "at" "temporal.apiKey.secret" "text" $v.temporal.apiKey.secret "form" "name" "optional" true)
  (dict "at" "temporal.apiKey.key" "text" $v.temporal.apiKey.key "form" "someName")
  (dict "at" "temporal.tls.serverName" "text" $v.temporal.tls.serverName "form" "someName" "optional" true)
  (dict "at" "temporal.tls.caSecret" "text" $v.temporal.tls.caSecret "form" "name" "optional" true)
  (dict "at" "temporal.tls.caKey" "text" $v.temporal.tls.caKey "form" "someName")
  (dict "at" "temporal.tls.clientSecret" "text" $v.temporal.tls.clientSecret "form" "name" "optional" true)
  (dict "at" "tracing.endpoint" "text" $v.tracing.endpoint "form" "url" "optional" true)
  (dict "at" "tracing.headersSecret" "text" $v.tracing.headersSecret "form" "name" "optional" true)
  (dict "at" "encryption.secret" "text" $v.encryption.secret "form" "name" "optional" true)
  (dict "at" "journal.url" "text" (($v.journal).url | default "") "form" "url" "optional" true)
  (dict "at" "journal.proxy" "text" (($v.journal).proxy | default "") "form" "url" "optional" true)
  (dict "at" "journal.keysSecret" "text" (($v.journal).keysSecret | default "") "form" "name" "optional" true)
  (dict "at" "journal.credentialsSecret" "text" (($v.journal).credentialsSecret | default "") "form" "name" "optional" true)
  (dict "at" "acceptUnsealedUntil" "text" $v.acceptUnsealedUntil "form" "moment" "optional" true)
  (dict "at" "webhook.certificates.life" "text" $v.webhook.certificates.life "form" "hours")
  (dict "at" "webhook.certificates.secret" "text" $v.webhook.certificates.secret "form" "name" "optional" true)
  (dict "at" "bridge.alarms.tlsSecret" "text" $v.bridge.alarms.tlsSecret "form" "name")
  (dict "at" "server.keysSecret" "text" $v.server.keysSecret "form" "name")
  (dict "at" "server.tlsSecret" "text" $v.server.tlsSecret "form" "name")
  (dict "at" "server.store.databaseSecret" "text" $v.server.store.databaseSecret "form" "name" "optional" true)
  (dict "at" "server.store.claim" "text" $v.server.store.claim "form" "name" "optional" true)
  (dict "at" "server.url" "text" $v.server.url "form" "secureOrigin" "optional" true)
  (dict "at" "server.publicUrl" "text" $v.server.publicUrl "form" "secureOrigin" "optional" true)
  (dict "at" "priorityClassName" "text" $v.priorityClassName "form" "name" "optional" true)
  (dict "at" "monitoring.podMonitor.interval" "text" $v.monitoring.podMonitor.interval "form" "duration")
  (dict "at" "monitoring.serviceMonitor.interval" "text" $v.monitoring.serviceMonitor.interval "form" "duration")
}}
{{- $lists := list
  (dict "at" "egress.allow" "texts" $v.egress.allow "form" "host")
  (dict "at" "egress.deny" "texts" $v.egress.deny "form" "host")
  (dict "at" "egress.never" "texts" $v.egress.never "form" "place")
  (dict "at" "bridge.codec.origins" "texts" $v.bridge.codec.origins "form" "origin")
  (dict "at" "networkPolicy.clusterRanges" "texts" $v.networkPolicy.clusterRanges "form" "range")
  (dict "at" "networkPolicy.closedNamespaces" "texts" $v.networkPolicy.closedNamespaces "form" "namespace")
}}
{{- with $v.temporal.dev }}
{{- $texts = concat $texts (list
  (dict "at" "temporal.dev.image" "text" .image "form" "image")
  (dict "at" "temporal.dev.storage.size" "text" .storage.size "form" "size")
  (dict "at" "temporal.dev.storage.className" "text" .storage.className "form" "name" "optional" true)
) }}
{{- end }}
{{- if include "drover.console.enabled" . }}
{{- $console := $v.console }}
{{- $texts = concat $texts (list
  (dict "at" "console.url" "text" $console.url "form" "consoleUrl")
  (dict "at" "console.sessionKeySecret" "text" $console.sessionKeySecret "form" "name")
  (dict "at" "console.oidc.issuer" "text" $console.oidc.issuer "form" "secureUrl" "optional" true)
  (dict "at" "console.oidc.clientSecret" "text" $console.oidc.clientSecret "form" "name" "optional" true)
  (dict "at" "console.oidc.caSecret" "text" $console.oidc.caSecret "form" "name" "optional" true)
  (dict "at" "console.temporalUiUrl" "text" $console.temporalUiUrl "form" "url" "optional" true)
  (dict "at" "console.ingress.className" "text" $console.ingress.className "form" "name" "optional" true)
  (dict "at" "console.ingress.tlsSecret" "text" $console.ingress.tlsSecret "form" "name" "optional" true)
) }}
{{- $lists = concat $lists (list
  (dict "at" "console.oidc.scopes" "texts" $console.oidc.scopes "form" "scope")
  (dict "at" "console.oidc.parameters" "texts" ($console.oidc.parameters | default list) "form" "parameter")
  (dict "at" "console.flowGroups" "texts" $console.flowGroups "form" "group")
) }}
{{- end }}
{{- range $i, $one := $v.imagePullSecrets }}
{{- $texts = append $texts (dict "at" (printf "imagePullSecrets[%d].name" $i) "text" $one.name "form" "name") }}
{{- end }}
{{- range $i, $one := $v.planNamespaces }}
{{- $at := printf "planNamespaces[%d]" $i }}
{{- $texts = append $texts (dict "at" (printf "%s.name" $at) "text" $one.name "form" "namespace") }}
{{- $lists = append $lists (dict "at" (printf "%s.serviceAccounts" $at) "texts" $one.serviceAccounts "form" "name") }}
{{- range $j, $operator := $one.operators }}
{{- $texts = append $texts (dict "at" (printf "%s.operators[%d].name" $at $j) "text" $operator.name "form" "someName") }}
{{- with $operator.namespace }}
{{- $texts = append $texts (dict "at" (printf "%s.operators[%d].namespace" $at $j) "text" . "form" "namespace") }}
{{- end }}
{{- end }}
{{- end }}
{{- range include "drover.programs" . | fromYamlArray }}
{{- $name := replace "-" "." . }}
{{- $program := include "drover.valuesOf" (dict "root" $ "name" .) | fromJson }}
{{- range $budget, $limit := pick $program.podDisruptionBudget "minAvailable" "maxUnavailable" }}
{{- if kindIs "string" $limit }}
{{- $texts = append $texts (dict "at" (printf "%s.podDisruptionBudget.%s" $name $budget) "text" $limit "form" "share") }}
{{- end }}
{{- end }}
{{- range $i, $one := $program.extraEnv }}
{{- $texts = append $texts (dict "at" (printf "%s.extraEnv[%d].name" $name $i) "text" $one.name "form" "variable") }}
{{- end }}
{{- end }}
{{- $settings := include "drover.settings.forms" . | fromYaml }}
{{- range $name, $program := pick $v "bridge" "worker" "server" "oceanbase" }}
{{- range $setting, $value := $program.settings }}
{{- with index $settings $setting }}
{{- $texts = append $texts (dict "at" (printf "%s.settings.%s" $name $setting) "text" $value "form" .) }}
{{- end }}
{{- end }}
{{- end }}
{{- range $list := $lists }}
{{- range $i, $text := $list.texts }}
{{- $texts = append $texts (dict "at" (printf "%s[%d]" $list.at $i) "text" $text "form" $list.form) }}
{{- end }}
{{- end }}
{{- toJson $texts }}
{{- end }}

{{/* The formats of component settings that are strings. */}}
{{- define "drover.settings.forms" -}}
backoff: duration
build-id: buildId
default-service-account: name
delete-wait: duration
migration-delete-wait: duration
iac-host-silence: duration
iac-kill-after: duration
lease-namespace: namespace
mirror-interval: duration
mirror-interval-large: duration
orphan-confirm: duration
orphan-interval: duration
pause-reminder: duration
placement-answer-wait: duration
placement-applied-wait: duration
placement-gate-wait: duration
placement-secondary-wait: duration
placement-final-sync-wait: duration
placement-restore-wait: duration
placement-delete-wait: duration
plan-wait: duration
previous-controller-namespace: namespace
ramen-namespace: namespace
settle: duration
silence: duration
snapshot-unused: duration
stop-wait: duration
sweep: duration
take-up-wait: duration
ttl-after-finished: duration
undo-step: duration
{{- end }}
