{{- with $journal := include "drover.journal" (dict "root" . "name" "bridge") | fromJson }}
{{- range $.Values.rbac.create | ternary $.Values.planNamespaces list }}
---
# The bridge copies the prior state of this namespace's runs into the journal.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: drover-bridge-journal
  namespace: {{ .name }}
  labels:
    {{- include "drover.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: drover-bridge-journal
subjects:
  - kind: ServiceAccount
    name: drover-bridge
    namespace: {{ $.Release.Namespace }}
{{- end }}
{{- if $.Values.networkPolicy.enabled }}
{{- $url := urlParse ($journal.proxy | default $journal.url) }}
{{- range $component := list "bridge" "worker" }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: drover-{{ $component }}-journal
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "drover.labels" $ | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "drover.selector" (dict "component" $component) | nindent 6 }}
  policyTypes: [Egress]
  egress:
    - ports: [{ port: {{ regexFind ":[0-9]+$" $url.host | trimPrefix ":" | default (eq $url.scheme "https" | ternary 443 80) }} }]
      {{- with $.Values.networkPolicy.journal }}
      to:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- if not $.Values.journal.credentialsSecret }}
    # The agent of EKS Pod Identity.
    - ports: [{ port: 80 }]
      to:
        - ipBlock: { cidr: 169.254.170.23/32 }
        - ipBlock: { cidr: 'fd00:ec2::23/128' }
    {{- end }}
{{- end }}
{{- end }}
{{- end }}
