{{/* Reports conflicting values, one per line. */}}
{{- define "drover.problems.values" -}}
{{- $temporal := .Values.temporal }}
{{- $tls := $temporal.tls }}
{{- if include "drover.temporalDev.enabled" . }}
{{- with $temporal.address }}
temporal.address is "{{ . }}", but temporal.dev.enabled connects Drover to the development server: leave the address empty, or set temporal.dev.enabled to false
{{- end }}
{{- if not (has $temporal.ui (list "" "temporal-web.temporal:8080")) }}
temporal.ui is "{{ $temporal.ui }}", but the development server of temporal.dev.enabled has its own Web UI: leave temporal.ui empty, or set temporal.dev.enabled to false
{{- end }}
{{- if $tls.enabled }}
temporal.tls.enabled is true, but the development server of temporal.dev.enabled has no TLS: set one of them to false
{{- end }}
{{- end }}
{{- if not $tls.enabled }}
{{- range list "serverName" "caSecret" "clientSecret" }}
{{- if index $tls . }}
temporal.tls.{{ . }} is set, but has no effect while TLS is disabled: set temporal.tls.enabled to true, or leave it empty
{{- end }}
{{- end }}
{{- if $temporal.apiKey.secret }}
temporal.apiKey.secret is set, but TLS is disabled and the key would be sent unencrypted: set temporal.tls.enabled to true
{{- end }}
{{- end }}
{{- if and .Values.image.digest .Values.image.tag }}
image.tag is "{{ .Values.image.tag }}", but image.digest takes precedence: leave one of them empty
{{- end }}
{{- if regexMatch "(@|:[^/]*$)" .Values.image.repository }}
image.repository is "{{ .Values.image.repository }}": remove the tag or digest, and set image.tag or image.digest instead
{{- end }}
{{- $certificates := .Values.webhook.certificates }}
{{- if .Values.webhook.enabled }}
{{- if and (eq $certificates.from "secret") (not $certificates.secret) }}
webhook.certificates.from is "secret", but webhook.certificates.secret is empty: set it to a Secret that contains tls.crt, tls.key and ca.crt
{{- end }}
{{- if and (ne $certificates.from "secret") $certificates.secret }}
webhook.certificates.secret is "{{ $certificates.secret }}", but certificates come from "{{ $certificates.from }}": set webhook.certificates.from to "secret", or leave the Secret empty
{{- end }}
{{- if and (ne $certificates.from "cert-manager") $certificates.issuer }}
webhook.certificates.issuer is set, but certificates come from "{{ $certificates.from }}": set webhook.certificates.from to "cert-manager", or leave the issuer empty
{{- end }}
{{- end }}
{{- include "drover.problems.journal" . }}
{{- if and .Values.bridge.codec.enabled (not .Values.encryption.secret) }}
bridge.codec.enabled is true, but encryption is disabled: set encryption.secret to the keyring Secret, or disable the codec endpoint
{{- end }}
{{- if and .Values.bridge.alarms.enabled (not .Values.webhook.enabled) }}
bridge.alarms.enabled is true, but the admission webhook is disabled, so no trigger would be active: set webhook.enabled to true, or disable the alarm endpoint
{{- end }}
{{- with .Values.server }}
{{- if and .enabled (eq (empty .store.databaseSecret) (empty .store.claim)) }}
server.enabled is true, so exactly one store is required: set either server.store.databaseSecret or server.store.claim
{{- else if and .enabled .store.claim (gt (int .replicas) 1) }}
server.replicas is {{ .replicas }}, but a file-based store supports only one replica: set it to 1, or use server.store.databaseSecret
{{- end }}
{{- end }}
{{- if include "drover.console.enabled" . }}
{{- include "drover.problems.console" .Values.console }}
{{- end }}
{{- $asController := dict }}
{{- range list "bridge" "worker" }}
{{- $_ := set $asController . (index (index $.Values .).settings "controller-identity" | default false) }}
{{- end }}
{{- if ne $asController.bridge $asController.worker }}
bridge.settings.controller-identity is {{ $asController.bridge }}, but worker.settings.controller-identity is {{ $asController.worker }}: the bridge and the worker would disagree on which plans may run; set both to the same value
{{- end }}
{{- range $name := include "drover.programs" . | fromYamlArray }}
{{- include "drover.problems.program" (dict "root" $ "name" $name) }}
{{- end }}
{{- if and .Values.monitoring.podMonitor.enabled .Values.monitoring.serviceMonitor.enabled }}
monitoring.podMonitor and monitoring.serviceMonitor are both enabled: every component would be scraped twice; disable one of them
{{- end }}
{{- if and .Values.tracing.headersSecret (not .Values.tracing.endpoint) }}
tracing.headersSecret is set, but has no effect while tracing is disabled: set tracing.endpoint, or leave it empty
{{- end }}
{{- if and .Values.monitoring.exemplars (not .Values.tracing.endpoint) }}
monitoring.exemplars is true, but tracing is disabled: set tracing.endpoint, or disable exemplars
{{- end }}
{{- if and .Values.networkPolicy.enabled (not .Values.networkPolicy.clusterRanges) }}
networkPolicy.enabled is true, but networkPolicy.clusterRanges is empty: list the cluster's pod and Service CIDRs, or actions could reach Temporal and Drover by IP address
{{- end }}
{{- $seen := dict }}
{{- range .Values.planNamespaces }}
{{- if hasKey $seen .name }}
planNamespaces lists "{{ .name }}" twice: merge the entries
{{- end }}
{{- $_ := set $seen .name true }}
{{- if eq .name $.Release.Namespace }}
planNamespaces lists "{{ .name }}", which is Drover's own namespace and holds its keys: use another namespace for plans
{{- end }}
{{- range .operators }}
{{- if and (eq .kind "ServiceAccount") (not .namespace) }}
planNamespaces: the operator ServiceAccount "{{ .name }}" has no namespace: set its namespace field
{{- end }}
{{- end }}
{{- end }}
{{- if and .Values.planNamespaces (not .Values.rbac.create) }}
planNamespaces is set, but rbac.create is false and nothing would be granted: set rbac.create to true, or leave planNamespaces empty
{{- end }}
{{- end }}

{{/* Reports conflicting values of the console. */}}
{{- define "drover.problems.console" -}}
{{- if .oidc.issuer }}
{{- if not .oidc.clientId }}
console.oidc.issuer is set, but console.oidc.clientId is empty: set it to a client ID that the API server accepts as an audience
{{- end }}
{{- if not (has "openid" .oidc.scopes) }}
console.oidc.scopes lacks openid, so the issuer would return no ID token: add it
{{- end }}
{{- if and .oidc.clientAuth (not .oidc.clientSecret) }}
console.oidc.clientAuth is set, but has no effect without a client secret: set console.oidc.clientSecret, or leave it empty
{{- end }}
{{- else }}
{{- range list "clientId" "clientSecret" "clientAuth" "parameters" "caSecret" }}
{{- if index $.oidc . }}
console.oidc.{{ . }} is set, but has no effect without an issuer: set console.oidc.issuer, or leave it empty
{{- end }}
{{- end }}
{{- if not .tokenSignIn }}
console.tokenSignIn is false and console.oidc.issuer is empty, so no user could sign in: set at least one of them
{{- end }}
{{- end }}
{{- if and .ingress.enabled (regexMatch "^(http://|https://(\\[|[0-9.]+(:|/|$)))" .url) }}
console.ingress.enabled is true, but console.url is "{{ .url }}": an Ingress needs https and a host name; change the URL, or disable the Ingress
{{- end }}
{{- end }}

{{/* Reports conflicting values of one component. */}}
{{- define "drover.problems.program" -}}
{{- $name := .name | replace "-" "." }}
{{- $values := include "drover.valuesOf" . | fromJson }}
{{- $budget := $values.podDisruptionBudget }}
{{- if $budget.enabled }}
{{- if hasKey $budget "minAvailable" }}
{{- if not (kindIs "string" $budget.minAvailable) }}
{{- if ge (int $budget.minAvailable) (int $values.replicas) }}
{{ $name }}.podDisruptionBudget.minAvailable is {{ $budget.minAvailable }} of {{ $values.replicas }} replicas: this would block node drains; lower it, or add replicas
{{- end }}
{{- else if eq $budget.minAvailable "100%" }}
{{ $name }}.podDisruptionBudget.minAvailable is 100%: this would block node drains; lower it
{{- end }}
{{- else if not (hasKey $budget "maxUnavailable") }}
{{ $name }}.podDisruptionBudget is enabled, but has neither minAvailable nor maxUnavailable: set one of them
{{- else if has (toString $budget.maxUnavailable) (list "0" "0%") }}
{{ $name }}.podDisruptionBudget.maxUnavailable is {{ $budget.maxUnavailable }}: this would block node drains; allow at least 1
{{- end }}
{{- end }}
{{- $own := include (printf "drover.%s.env" .name) .root | trim }}
{{- $known := list }}
{{- range include "drover.env" (dict "root" .root "name" .name "env" $own) | fromYamlArray }}
{{- if has .name $known }}
{{ $name }}.settings sets {{ .name }}, which the chart sets from another value: remove it from {{ $name }}.settings
{{- end }}
{{- $known = append $known .name }}
{{- end }}
{{- range $values.extraEnv }}
{{- if has .name $known }}
{{ $name }}.extraEnv sets {{ .name }} a second time: use the chart value that controls it{{ if hasKey $values "settings" }}, such as {{ $name }}.settings{{ end }}
{{- end }}
{{- $known = append $known .name }}
{{- end }}
{{- end }}

{{/* Reports missing prerequisites and conflicts in the cluster, one per line. Empty without a cluster connection. */}}
{{- define "drover.problems.cluster" -}}
{{- if include "drover.isConnected" . }}
{{- $namespace := .Release.Namespace }}
{{- /* Two installations would take each other's Temporal tasks, and the second would refuse to run. */}}
{{- $binding := lookup "rbac.authorization.k8s.io/v1" "ClusterRoleBinding" "" "drover-bridge" }}
{{- $elsewhere := "" }}
{{- $by := "" }}
{{- if $binding }}
{{- $annotations := $binding.metadata.annotations | default dict }}
{{- $by = index $annotations "meta.helm.sh/release-name" | default "" }}
{{- range $binding.subjects }}
{{- if or (ne .namespace $namespace) (and $by (ne $by $.Release.Name)) }}{{ $elsewhere = .namespace }}{{ end }}
{{- end }}
{{- end }}
{{- $admission := lookup "admissionregistration.k8s.io/v1" "ValidatingWebhookConfiguration" "" "drover" }}
{{- range dig "webhooks" (list) ($admission | default dict) }}
{{- $at := dig "service" "namespace" "" .clientConfig }}
{{- if and $at (ne $at $namespace) }}{{ $elsewhere = $at }}{{ end }}
{{- end }}
{{- if $elsewhere }}
Drover is already installed in namespace "{{ $elsewhere }}"{{ with $by }} (Helm release "{{ . }}"){{ end }}: one installation serves all namespaces of a cluster; upgrade it, or uninstall it first
{{- else }}
{{- if .Values.crds.install }}
{{- range $path, $_ := .Files.Glob "files/crds/*.yaml" }}
{{- $name := ($.Files.Get $path | fromYaml).metadata.name }}
{{- $live := lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" $name }}
{{- $version := index (dig "metadata" "labels" (dict) ($live | default dict)) "app.kubernetes.io/version" | default "" }}
{{- if and $version (eq ((semver $.Chart.AppVersion).Compare (semver $version)) -1) }}
CRD {{ $name }} in the cluster is from Drover {{ $version }}, newer than this chart's {{ $.Chart.AppVersion }}: an earlier release cannot use the data of a later one; to go back, restore a backup (see "Upgrading" in the Drover manual)
{{- end }}
{{- end }}
{{- else }}
{{- range $path, $_ := .Files.Glob "files/crds/*.yaml" }}
{{- $name := ($.Files.Get $path | fromYaml).metadata.name }}
{{- if not (lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" $name) }}
crds.install is false, but the cluster has no CRD {{ $name }}: apply deploy/crds first, or set crds.install to true
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- include "drover.problems.oceanbaseCrds" . }}
{{- include "drover.problems.secrets" . }}
{{- range .Values.planNamespaces }}
{{- if not (lookup "v1" "Namespace" "" .name) }}
planNamespaces lists "{{ .name }}", which does not exist: create the namespace first, or remove the entry
{{- end }}
{{- end }}
{{- if and .Values.webhook.enabled (eq .Values.webhook.certificates.from "cert-manager") (not (.Capabilities.APIVersions.Has "cert-manager.io/v1")) }}
webhook.certificates.from is "cert-manager", but cert-manager is not installed: install it first, or set it to "bridge"
{{- end }}
{{- with .Values.server }}
{{- if and .enabled .issuer (not ($.Capabilities.APIVersions.Has "cert-manager.io/v1")) }}
server.issuer is set, but cert-manager is not installed: install it first, or create Secret "{{ .tlsSecret }}" yourself
{{- end }}
{{- if and .enabled .store.claim (not (lookup "v1" "PersistentVolumeClaim" $namespace .store.claim)) }}
server.store.claim is "{{ .store.claim }}", but namespace "{{ $namespace }}" has no such PersistentVolumeClaim: create it first
{{- end }}
{{- end }}
{{- range list "podMonitor" "serviceMonitor" "prometheusRule" }}
{{- if and (index $.Values.monitoring .).enabled (not ($.Capabilities.APIVersions.Has (printf "monitoring.coreos.com/v1/%s%s" (substr 0 1 . | upper) (substr 1 -1 .)))) }}
monitoring.{{ . }}.enabled is true, but its CRD is not installed: install the Prometheus Operator first, or disable it
{{- end }}
{{- end }}
{{- with .Values.priorityClassName }}
{{- if not (lookup "scheduling.k8s.io/v1" "PriorityClass" "" .) }}
priorityClassName is "{{ . }}", but that PriorityClass does not exist: create it first, or leave it empty
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* Reports OceanBase CRDs that are missing, or that this upgrade could delete. */}}
{{- define "drover.problems.oceanbaseCrds" -}}
{{- if and (include "drover.oceanbase.enabled" .) (not .Values.crds.install) }}
{{- range include "drover.oceanbase.crds" . | fromJsonArray }}
{{- if not (lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" .metadata.name) }}
crds.install is false, but the cluster has no CRD {{ .metadata.name }}: run "kubectl create -f deploy/operators/oceanbase/crds.yaml" first, or set crds.install to true
{{- end }}
{{- end }}
{{- end }}
{{- /* When an object leaves the release, Helm reads the keep policy from the live object and not from the manifest. */}}
{{- range lookup "v1" "ConfigMap" .Release.Namespace "drover-oceanbase-crds" | dig "data" "names" "" | splitList " " | compact }}
{{- $live := lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" . }}
{{- if and $live (not (dig "metadata" "annotations" "helm.sh/resource-policy" "" $live)) }}
CRD {{ . }} was replaced after this release installed it, so Helm could delete it with all its objects: run "kubectl annotate crd {{ . }} helm.sh/resource-policy=keep" first
{{- end }}
{{- end }}
{{- end }}

{{/* Reports missing Secrets and Secret keys, which pods would otherwise wait for indefinitely. */}}
{{- define "drover.problems.secrets" -}}
{{- $temporal := .Values.temporal }}
{{- $wanted := list
  (dict "value" "temporal.apiKey.secret" "name" $temporal.apiKey.secret "keys" (list $temporal.apiKey.key))
  (dict "value" "temporal.tls.caSecret" "name" $temporal.tls.caSecret "keys" (list $temporal.tls.caKey))
  (dict "value" "temporal.tls.clientSecret" "name" $temporal.tls.clientSecret "keys" (list "tls.crt" "tls.key"))
  (dict "value" "encryption.secret" "name" .Values.encryption.secret "keys" (list))
  (dict "value" "journal.keysSecret" "name" (.Values.journal).keysSecret "keys" (list))
  (dict "value" "journal.credentialsSecret" "name" (.Values.journal).credentialsSecret "keys" (list "AWS_ACCESS_KEY_ID" "AWS_SECRET_ACCESS_KEY"))
  (dict "value" "tracing.headersSecret" "name" .Values.tracing.headersSecret "keys" (list "headers"))
}}
{{- if .Values.webhook.enabled }}
{{- $wanted = append $wanted (dict "value" "webhook.certificates.secret" "name" .Values.webhook.certificates.secret "keys" (list "tls.crt" "tls.key" "ca.crt")) }}
{{- end }}
{{- if .Values.server.enabled }}
{{- $server := .Values.server }}
{{- $wanted = append $wanted (dict "value" "server.keysSecret" "name" $server.keysSecret "keys" (list)) }}
{{- $wanted = append $wanted (dict "value" "server.store.databaseSecret" "name" $server.store.databaseSecret "keys" (list "url")) }}
{{- if not $server.issuer }}
{{- $wanted = append $wanted (dict "value" "server.tlsSecret" "name" $server.tlsSecret "keys" (list "tls.crt" "tls.key" "ca.crt")) }}
{{- end }}
{{- end }}
{{- if include "drover.console.enabled" . }}
{{- $console := .Values.console }}
{{- $wanted = concat $wanted (list
  (dict "value" "console.sessionKeySecret" "name" $console.sessionKeySecret "keys" (list "key"))
  (dict "value" "console.oidc.clientSecret" "name" $console.oidc.clientSecret "keys" (list "client-secret"))
  (dict "value" "console.oidc.caSecret" "name" $console.oidc.caSecret "keys" (list "ca.crt"))
) }}
{{- end }}
{{- range $wanted }}
{{- $value := .value }}
{{- $name := .name }}
{{- if $name }}
{{- $secret := lookup "v1" "Secret" $.Release.Namespace $name }}
{{- if not $secret }}
{{ $value }} is "{{ $name }}", but namespace "{{ $.Release.Namespace }}" has no such Secret: create it first
{{- else }}
{{- range .keys }}
{{- if not (hasKey ($secret.data | default dict) .) }}
{{ $value }} is "{{ $name }}", but that Secret has no key "{{ . }}": it has {{ keys ($secret.data | default dict) | sortAlpha | join ", " | default "none" }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
