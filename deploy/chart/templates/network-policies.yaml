{{- /* Like deploy/programs/network-policy.yaml, but selects only Drover's pods, because the namespace may contain others. */}}
{{- with .Values.networkPolicy }}
{{- if .enabled }}
{{- $namespace := $.Release.Namespace }}
{{- $labels := include "drover.labels" $ }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: drover
  namespace: {{ $namespace }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: drover }
    {{- if include "drover.console.enabled" $ }}
    # The console must not reach Temporal, so it has a policy of its own.
    matchExpressions: [{ key: app.kubernetes.io/component, operator: NotIn, values: [console] }]
    {{- end }}
  policyTypes: [Ingress, Egress]
  ingress:
    # Probes come from the node, and Prometheus may scrape from anywhere.
    - ports: [{ port: 8081 }]
  egress:
    {{- include "drover.egress.dns" $ | trim | nindent 4 }}
    - to:
        {{- if include "drover.temporalDev.enabled" $ }}
        - podSelector:
            matchLabels:
              {{- include "drover.temporalDev.selector" $ | nindent 14 }}
        {{- else }}
        {{- toYaml .temporal | nindent 8 }}
        {{- end }}
      ports: [{ port: {{ include "drover.portOf" (include "drover.temporalAddress" $) }} }]
    {{- with $.Values.tracing.endpoint }}
    - ports: [{ port: {{ include "drover.portOfUrl" . }} }]
      {{- with $.Values.networkPolicy.collector }}
      to:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- end }}
    {{- include "drover.egress.apiServer" $ | trim | nindent 4 }}
{{- if or $.Values.webhook.enabled $.Values.bridge.codec.enabled $.Values.bridge.alarms.enabled $.Values.bridge.vcsWebhooks.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: drover-bridge
  namespace: {{ $namespace }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "drover.selector" (dict "component" "bridge") | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports:
        {{- if $.Values.webhook.enabled }}
        - port: {{ include "drover.webhookPort" $ }}
        {{- end }}
        {{- if $.Values.bridge.codec.enabled }}
        - port: 8082
        {{- end }}
        {{- if $.Values.bridge.alarms.enabled }}
        - port: 8083
        {{- end }}
        {{- if $.Values.bridge.vcsWebhooks.enabled }}
        - port: 8084
        {{- end }}
{{- end }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: drover-worker
  namespace: {{ $namespace }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "drover.selector" (dict "component" "worker") | nindent 6 }}
  policyTypes: [Egress]
  egress:
    # Destinations outside the cluster, except cloud metadata endpoints.
    - to:
        - ipBlock:
            cidr: 0.0.0.0/0
            except:
              - 169.254.0.0/16
              {{- range .clusterRanges }}
              {{- if not (contains ":" .) }}
              - {{ . }}
              {{- end }}
              {{- end }}
        - ipBlock:
            cidr: ::/0
            except:
              - fe80::/10
              - fd00:ec2::254/128
              {{- range .clusterRanges }}
              {{- if contains ":" . }}
              - {{ . | quote }}
              {{- end }}
              {{- end }}
      ports: &ports
        {{- range .actionPorts }}
        - port: {{ . }}
        {{- end }}
    # Applications in the cluster.
    - to:
        - namespaceSelector:
            matchExpressions:
              - key: kubernetes.io/metadata.name
                operator: NotIn
                values:
                  {{- toYaml (prepend .closedNamespaces $namespace | uniq) | nindent 18 }}
      ports: *ports
{{- end }}
{{- end }}
