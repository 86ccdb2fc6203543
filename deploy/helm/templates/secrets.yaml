{{- $certificate := "" }}
{{- include "dkron.checkFederation" . }}
{{- $federationToken := include "dkron.federationToken" . }}
{{- $generated := list }}
{{- range empty $federationToken | ternary (list "auth" "tls" "gossipEncryption" "jobSecrets") (list "auth" "jobSecrets") }}
{{- $values := get $.Values . }}
{{- if and $values.enabled (not $values.existingSecret) }}{{ $generated = append $generated . }}{{ end }}
{{- end }}
{{- /* With a cluster, even an empty list has a kind. */}}
{{- if and $generated (not (lookup "v1" "Secret" .Release.Namespace "")) }}
{{- fail (printf "the chart cannot read the cluster, as with `helm template` and Argo CD, so each rendering would replace the keys; create the Secrets yourself, and name them in %s.existingSecret" (join ".existingSecret, " $generated)) }}
{{- end }}
{{- range $section := $generated }}
{{- $metadata := include "dkron.metadata" (list $ (kebabcase $section)) }}
{{- $stored := lookup "v1" "Secret" $.Release.Namespace (fromYaml $metadata).name }}
---
apiVersion: v1
kind: Secret
metadata:
  {{- $metadata | nindent 2 }}
  annotations:
    # The volumes outlive the release, and are of no use without the keys.
    helm.sh/resource-policy: keep
data:
  {{- if $stored }}
  {{- toYaml $stored.data | nindent 2 }}
  {{- if eq $section "tls" }}{{ $certificate = get $stored.data "tls.crt" | b64dec }}{{ end }}
  {{- else if eq $section "auth" }}
  username: {{ b64enc "admin" }}
  password: {{ randAlphaNum 32 | b64enc }}
  {{- else if eq $section "tls" }}
  {{- $ca := genCA (printf "%s CA" (include "dkron.name" $)) 7300 }}
  {{- $certificate = $ca.Cert }}
  tls.crt: {{ b64enc $ca.Cert }}
  tls.key: {{ b64enc $ca.Key }}
  {{- else }}
  key: {{ randBytes 32 | b64enc }}
  {{- end }}
{{- end }}
{{- if include "dkron.usesJoinTokens" . }}
{{- if $federationToken }}
{{ include "dkron.joinSecrets" (list . (index (splitList "." $federationToken) 2)) }}
{{- else if .Values.tls.existingSecret }}
{{ include "dkron.joinSecrets" (list . (include "dkron.existingFingerprint" .)) }}
{{- else }}
{{ include "dkron.joinSecrets" (list . (include "dkron.fingerprint" $certificate)) }}
{{- end }}
{{- else if and (include "dkron.wantsJoinTokens" .) (lookup "v1" "Secret" .Release.Namespace (printf "%s-server-join" (include "dkron.name" .))) }}
{{- fail (printf "this release uses join tokens, but %s; undo that, or set joinTokens.enabled=false" (include "dkron.joinObstacle" .)) }}
{{- end }}
