{{- /*
The OceanBase CRDs have the same names as ob-operator's, which have more fields. Overwriting one would prune those fields
from every object, so a CRD is rendered only if the cluster shows that it is missing or Drover's own.
*/}}
{{- define "drover.oceanbase.crds" -}}
{{- $definitions := list }}
{{- range .Files.Get "files/oceanbase/crds.yaml" | splitList "\n---\n" }}
{{- $definitions = append $definitions (fromYaml .) }}
{{- end }}
{{- toJson $definitions }}
{{- end }}
{{- if and (include "drover.oceanbase.enabled" .) .Values.crds.install (include "drover.isConnected" .) }}
{{- $names := list }}
{{- range include "drover.oceanbase.crds" . | fromJsonArray }}
{{- $live := lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" .metadata.name }}
{{- $hasOurLabel := dig "metadata" "labels" "drover.dev/task-flow" "" $live }}
{{- /* Applying ob-operator's CRD over ours keeps our label, and adds the annotation of its generator. */}}
{{- $isOverwritten := dig "metadata" "annotations" "controller-gen.kubebuilder.io/version" "" $live }}
{{- if or (not $live) (and $hasOurLabel (not $isOverwritten)) }}
{{- $names = append $names .metadata.name }}
{{- $_ := set .metadata "labels" (merge .metadata.labels (include "drover.labels" $ | fromYaml)) }}
{{- $_ := set .metadata "annotations" (dict "helm.sh/resource-policy" "keep") }}
---
{{ toYaml . }}
{{- end }}
{{- end }}
---
# The CRDs in this revision. The next upgrade checks that Helm would not delete any of them.
apiVersion: v1
kind: ConfigMap
metadata:
  name: drover-oceanbase-crds
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "drover.labels" . | nindent 4 }}
data:
  names: {{ join " " $names | quote }}
{{- end }}
