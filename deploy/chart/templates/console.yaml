{{- /* The web console. It has no RBAC permissions and no token: each request carries the credential of a user (O10.1). */}}
{{- define "drover.console.env" }}
{{- $console := .Values.console }}
{{- $oidc := $console.oidc }}
{{- $methods := compact (list ($oidc.issuer | empty | ternary "" "oidc") ($console.tokenSignIn | ternary "token" "")) }}
- { name: DROVER_CONSOLE_URL, value: {{ $console.url | quote }} }
- { name: DROVER_CONSOLE_HOST, value: '::' }
- { name: DROVER_CONSOLE_PORT, value: '8480' }
- { name: DROVER_CONSOLE_API_CA, value: /etc/drover/console/api-ca.crt }
- { name: DROVER_CONSOLE_SESSION_KEY, value: /etc/drover/console/session.key }
- { name: DROVER_CONSOLE_SIGN_IN, value: {{ join "," $methods | quote }} }
{{- if $oidc.issuer }}
- { name: DROVER_CONSOLE_OIDC_ISSUER, value: {{ $oidc.issuer | quote }} }
- { name: DROVER_CONSOLE_OIDC_CLIENT_ID, value: {{ $oidc.clientId | quote }} }
- { name: DROVER_CONSOLE_OIDC_SCOPES, value: {{ join "," $oidc.scopes | quote }} }
{{- if $oidc.clientSecret }}
- { name: DROVER_CONSOLE_OIDC_CLIENT_SECRET, value: /etc/drover/console/oidc-client-secret }
{{- end }}
{{- with $oidc.clientAuth }}
- { name: DROVER_CONSOLE_OIDC_CLIENT_AUTH, value: {{ . | quote }} }
{{- end }}
{{- with $oidc.parameters }}
- { name: DROVER_CONSOLE_OIDC_PARAMETERS, value: {{ join "," . | quote }} }
{{- end }}
{{- if eq ($oidc.token | default "id") "access" }}
- { name: DROVER_CONSOLE_OIDC_TOKEN, value: access }
{{- end }}
{{- if $oidc.caSecret }}
- { name: DROVER_CONSOLE_OIDC_CA, value: /etc/drover/console/oidc-ca.crt }
{{- end }}
{{- end }}
{{- if include "drover.console.readsLogs" . }}
- { name: DROVER_CONSOLE_IAC_SERVER_URL, value: {{ include "drover.serverUrl" . | quote }} }
- { name: DROVER_CONSOLE_IAC_SERVER_CA, value: /etc/drover/console/server-ca.crt }
{{- end }}
{{- with $console.clusterName }}
- { name: DROVER_CONSOLE_CLUSTER_NAME, value: {{ . | quote }} }
{{- end }}
- { name: DROVER_CONSOLE_SYSTEM_NAMESPACE, value: {{ .Release.Namespace | quote }} }
{{- $planNamespaces := list }}
{{- range .Values.planNamespaces }}{{ $planNamespaces = append $planNamespaces .name }}{{ end }}
{{- with $planNamespaces }}
- { name: DROVER_CONSOLE_PLAN_NAMESPACES, value: {{ join "," . | quote }} }
{{- end }}
{{- with $console.flowGroups }}
- { name: DROVER_CONSOLE_FLOW_GROUPS, value: {{ join "," . | quote }} }
{{- end }}
{{- with $console.temporalUiUrl }}
- { name: DROVER_CONSOLE_TEMPORAL_UI_URL, value: {{ . | quote }} }
{{- end }}
- { name: DROVER_CONSOLE_LOG_LEVEL, value: {{ .Values.logLevel }} }
- { name: DROVER_CONSOLE_HEALTH_HOST, value: '::' }
- { name: DROVER_CONSOLE_HEALTH_PORT, value: '8081' }
{{- end }}
{{- /* "true" if users' tokens may go to drover-server. Without the opt-in, the console does not even know its address. */}}
{{- define "drover.console.readsLogs" -}}
{{- if and .Values.server.enabled .Values.server.logApiTokens }}true{{ end -}}
{{- end }}
{{- /*
The Ingress's annotations. The response to a sign-in has up to 21 KB of cookies, and nginx allows 4 KB (O10.2). nginx does not
start unless the two sizes agree, so a user who sets one of them keeps control of both.
*/}}
{{- define "drover.console.annotations" }}
{{- $size := "nginx.ingress.kubernetes.io/proxy-buffer-size" }}
{{- $busy := "nginx.ingress.kubernetes.io/proxy-busy-buffers-size" }}
{{- $buffers := ternary dict (dict $size "32k" $busy "32k") (or (hasKey . $size) (hasKey . $busy)) }}
{{- toYaml (merge $buffers .) }}
{{- end }}
{{- define "drover.console.volumes" }}
{{- $console := .Values.console }}
- name: console
  projected:
    defaultMode: 0440
    sources:
      - configMap: { name: kube-root-ca.crt, items: [{ key: ca.crt, path: api-ca.crt }] }
      - secret: { name: {{ $console.sessionKeySecret | quote }}, items: [{ key: key, path: session.key }] }
      {{- with $console.oidc.clientSecret }}
      - secret: { name: {{ . | quote }}, items: [{ key: client-secret, path: oidc-client-secret }] }
      {{- end }}
      {{- with $console.oidc.caSecret }}
      - secret: { name: {{ . | quote }}, items: [{ key: ca.crt, path: oidc-ca.crt }] }
      {{- end }}
      {{- if include "drover.console.readsLogs" . }}
      - secret: { name: {{ .Values.server.tlsSecret | quote }}, items: [{ key: ca.crt, path: server-ca.crt }] }
      {{- end }}
{{- end }}
{{- if include "drover.console.enabled" . }}
{{- $console := .Values.console }}
{{- $namespace := .Release.Namespace }}
{{- $labels := include "drover.labels" (dict "root" . "component" "console") }}
{{- $selector := include "drover.selector" (dict "component" "console") }}
{{- include "drover.program" (dict
  "root" . "name" "console" "main" "dist/programs/console.js" "graceSeconds" 10 "withoutToken" true
  "env" (include "drover.console.env" . | trim)
  "ports" "- { name: http, containerPort: 8480 }"
  "volumes" (include "drover.console.volumes" .)
  "mounts" "- { name: console, mountPath: /etc/drover/console, readOnly: true }"
) }}
---
apiVersion: v1
kind: Service
metadata:
  name: drover-console
  namespace: {{ $namespace }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  selector:
    {{- $selector | nindent 4 }}
  ports:
    - { name: http, port: 80, targetPort: http, appProtocol: http }
{{- with $console.ingress }}
{{- if .enabled }}
{{- $host := regexReplaceAll "^https?://|(:[0-9]+)?/?$" $console.url "" }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: drover-console
  namespace: {{ $namespace }}
  labels:
    {{- $labels | nindent 4 }}
  annotations:
    {{- include "drover.console.annotations" (.annotations | default dict) | nindent 4 }}
spec:
  {{- with .className }}
  ingressClassName: {{ . | quote }}
  {{- end }}
  tls:
    - hosts: [{{ $host | quote }}]
      {{- with .tlsSecret }}
      secretName: {{ . | quote }}
      {{- end }}
  rules:
    - host: {{ $host | quote }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service: { name: drover-console, port: { name: http } }
{{- end }}
{{- end }}
{{- if .Values.networkPolicy.enabled }}
---
# The policy drover-to-server adds the state server.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: drover-console
  namespace: {{ $namespace }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- $selector | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{ port: 8081 }]
    - ports: [{ port: 8480 }]
      {{- with $console.networkPolicy.from }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
  egress:
    {{- include "drover.egress.dns" . | trim | nindent 4 }}
    {{- include "drover.egress.apiServer" . | trim | nindent 4 }}
    {{- if hasPrefix "https://" $console.oidc.issuer }}
    - ports: [{ port: {{ include "drover.portOfUrl" $console.oidc.issuer }} }]
      {{- with $console.networkPolicy.issuer }}
      to:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- end }}
{{- end }}
{{- end }}
