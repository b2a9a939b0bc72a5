{{- /* The admission webhook's Service and, if enabled, its cert-manager certificates. */}}
{{- if .Values.webhook.enabled }}
apiVersion: v1
kind: Service
metadata:
  name: drover-webhook
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "drover.labels" (dict "root" . "component" "bridge") | nindent 4 }}
spec:
  selector:
    {{- include "drover.selector" (dict "component" "bridge") | nindent 4 }}
  ports:
    - { name: https, port: 443, targetPort: webhook }
{{- $certificates := .Values.webhook.certificates }}
{{- if eq $certificates.from "cert-manager" }}
{{- $issuer := $certificates.issuer }}
{{- if not $issuer }}
{{- $issuer = dict "kind" "Issuer" "name" "drover-webhook" }}
---
# A dedicated CA that outlives many serving certificates, so that every bridge stays trusted during a rotation.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: drover-self-signed
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "drover.labels" . | nindent 4 }}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: drover-webhook-authority
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "drover.labels" . | nindent 4 }}
spec:
  isCA: true
  commonName: drover-webhook-authority
  secretName: drover-webhook-authority
  duration: 87600h
  privateKey: { algorithm: ECDSA, size: 256 }
  issuerRef: { kind: Issuer, name: drover-self-signed }
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: drover-webhook
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "drover.labels" . | nindent 4 }}
spec:
  ca: { secretName: drover-webhook-authority }
{{- end }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: drover-webhook
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "drover.labels" . | nindent 4 }}
spec:
  secretName: {{ include "drover.webhookSecret" . }}
  duration: {{ $certificates.life }}
  dnsNames:
    - drover-webhook.{{ .Release.Namespace }}.svc
    - drover-webhook.{{ .Release.Namespace }}.svc.cluster.local
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
  usages: [server auth]
  issuerRef:
    {{- toYaml $issuer | nindent 4 }}
{{- end }}
{{- end }}
