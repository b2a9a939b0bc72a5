{{/* The journal's values for one component, as JSON. Empty if it has none. Takes "root" and "name". */}}
{{- define "drover.journal" -}}
{{- $journal := .root.Values.journal | default dict }}
{{- and (not (empty $journal.url)) (has .name (list "bridge" "worker")) | ternary $journal dict | toJson }}
{{- end }}

{{- define "drover.journal.env" -}}
{{- with $journal := include "drover.journal" . | fromJson }}
{{- range $name := list "url" "mode" "hold" "region" "addressing" "proxy" }}
{{- with get $journal $name }}
- { name: DROVER_JOURNAL_{{ upper $name }}, value: {{ quote . }} }
{{- end }}
{{- end }}
{{- range $name := list "keys" "credentials" }}
{{- with get $journal (printf "%sSecret" $name) }}
- { name: DROVER_JOURNAL_{{ upper $name }}, value: /etc/drover/journal-{{ $name }} }
{{- if eq $.name "bridge" }}
- { name: DROVER_JOURNAL_{{ upper $name }}_SECRET, value: {{ quote . }} }
{{- end }}
{{- end }}
{{- end }}
{{- if and $.root.Values.standby (eq $.name "bridge") }}
- { name: DROVER_STANDBY, value: 'true' }
{{- end }}
{{- end }}
{{- end }}

{{- define "drover.journal.volumes" -}}
{{- range $name := list "keys" "credentials" }}
{{- with get (include "drover.journal" $ | fromJson) (printf "%sSecret" $name) }}
- name: journal-{{ $name }}
  secret: { secretName: {{ quote . }}, defaultMode: 0440 }
{{- end }}
{{- end }}
{{- end }}

{{- define "drover.journal.mounts" -}}
{{- range include "drover.journal.volumes" . | fromYamlArray }}
- { name: {{ .name }}, mountPath: /etc/drover/{{ .name }}, readOnly: true }
{{- end }}
{{- end }}

{{/* Reports conflicting values of the journal. */}}
{{- define "drover.problems.journal" -}}
{{- $journal := .Values.journal | default dict }}
{{- if and $journal.url (not $journal.keysSecret) }}
journal.url is set, but journal.keysSecret is empty: set it to the Secret with the journal's key
{{- end }}
{{- if and (not $journal.url) (or .Values.standby $journal.keysSecret (eq (toString $journal.mode) "Required")) }}
journal.url is empty, but standby, journal.keysSecret or journal.mode needs a journal: set it to https://HOST/BUCKET
{{- end }}
{{- if and .Values.standby (include "drover.oceanbase.enabled" .) }}
standby is true, but the OceanBase operator has no standby mode: enable it after a takeover, with standby set to false
{{- end }}
{{- end }}
