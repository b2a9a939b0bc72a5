{{- /*
Checks that the schema cannot express: conflicting values and missing cluster prerequisites. All problems are reported
together, before anything is applied. Each line gives the value, the cause and the fix.
*/}}
{{- $problems := printf "%s\n%s\n%s" (include "drover.problems.forms" .) (include "drover.problems.values" .) (include "drover.problems.cluster" .) }}
{{- $lines := list }}
{{- range splitList "\n" $problems }}
{{- if trim . }}{{ $lines = append $lines (printf "- %s" (trim .)) }}{{ end }}
{{- end }}
{{- if $lines }}
{{- fail (printf "\n\nDrover cannot be installed with these values:\n%s\n" (join "\n" $lines)) }}
{{- end }}
