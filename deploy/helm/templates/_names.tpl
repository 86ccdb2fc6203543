{{/* The prefix of every object's name. It leaves room for the suffixes of a pod's name and revision. */}}
{{- define "dkron.name" -}}
{{- $name := contains "dkron" .Release.Name | ternary .Release.Name (printf "%s-dkron" .Release.Name) -}}
{{- if gt (len $name) 40 -}}
{{- fail (printf "the name %s is longer than 40 characters; choose a shorter release name" $name) -}}
{{- end -}}
{{- $name -}}
{{- end -}}

{{/* Takes the root and a component. */}}
{{- define "dkron.selector" -}}
app.kubernetes.io/name: dkron
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end -}}

{{/* Takes the root and a component, which is also the suffix of the name. */}}
{{- define "dkron.metadata" -}}
{{- $root := first . -}}
name: {{ include "dkron.name" $root }}-{{ last . }}
namespace: {{ $root.Release.Namespace | quote }}
labels:
  {{- include "dkron.selector" . | nindent 2 }}
  app.kubernetes.io/version: {{ $root.Chart.AppVersion | quote }}
  app.kubernetes.io/managed-by: {{ $root.Release.Service }}
{{- end -}}

{{/* Takes the root and a section of the values that has existingSecret. */}}
{{- define "dkron.secretName" -}}
{{- $root := first . -}}
{{- $generated := printf "%s-%s" (include "dkron.name" $root) (kebabcase (last .)) -}}
{{- (get $root.Values (last .)).existingSecret | default $generated | quote -}}
{{- end -}}

{{- define "dkron.scheme" -}}
{{- .Values.tls.enabled | ternary "https" "http" -}}
{{- end -}}

{{- define "dkron.image" -}}
{{- printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) -}}
{{- end -}}

{{/* The Secret whose tls.crt verifies the API. */}}
{{- define "dkron.trustedSecret" -}}
{{- with .Values.tls.trustedSecret }}{{ quote . }}{{ else }}{{ include "dkron.secretName" (list . "tls") }}{{ end -}}
{{- end -}}

{{/* The names in a server's certificate, as a JSON array. Takes the root and a list of pod names. */}}
{{- define "dkron.apiHosts" -}}
{{- $root := first . -}}
{{- $name := include "dkron.name" $root -}}
{{- $hosts := list (printf "%s-api" $name) -}}
{{- $prefixes := $hosts -}}
{{- range last . }}{{ $prefixes = append $prefixes (printf "%s.%s-peers" . $name) }}{{ end -}}
{{- range $prefix := $prefixes -}}
  {{- range list "" ".svc" (printf ".svc.%s" $root.Values.clusterDomain) -}}
    {{- $hosts = append $hosts (printf "%s.%s%s" $prefix $root.Release.Namespace .) -}}
  {{- end -}}
{{- end -}}
{{- concat $hosts ($root.Values.tls.dnsNames | default list) | toJson -}}
{{- end -}}
