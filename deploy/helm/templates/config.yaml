{{- range $role := list "server" "agent" }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "dkron.metadata" (list $ $role) | nindent 2 }}
data:
  dkron.json: |
    {{- include "dkron.config" (list $ $role) | nindent 4 }}
  {{- range $processor, $entries := (get $.Values $role).processors }}
  dkron-processor-{{ $processor }}.json: |
    {{- toPrettyJson $entries | nindent 4 }}
  {{- end }}
{{- end }}
