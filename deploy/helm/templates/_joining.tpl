{{/* The agents' tags as the words KEY=VALUE, in a JSON array. */}}
{{- define "dkron.agentTags" -}}
{{- $config := .Values.agent.config | default dict -}}
{{- $tags := $config.tags | default dict -}}
{{- if kindIs "string" $tags }}{{ $tags = mustFromJson $tags }}{{ end -}}
{{- $words := list -}}
{{- range $key, $value := $tags -}}
  {{- $words = append $words (printf "%v=%s" $key (kindIs "string" $value | ternary $value (toJson $value))) -}}
{{- end -}}
{{- with $config.tag }}{{ $words = include "dkron.listSetting" . | fromJsonArray }}{{ end -}}
{{- $bound := list -}}
{{- range $words -}}
  {{- /* dkron ignores these in a configuration, and refuses them in a token. */ -}}
  {{- if not (regexMatch "^((role|dc|region|version)=|dkron:)" .) }}{{ $bound = append $bound . }}{{ end -}}
{{- end -}}
{{- toJson $bound -}}
{{- end -}}

{{/* Takes PEM text, and gives the SHA-256 hash of its first certificate. */}}
{{- define "dkron.fingerprint" -}}
{{- $block := regexFind "BEGIN CERTIFICATE-----[^-]+" . | required "tls.crt in the CA's Secret is not a PEM certificate" -}}
{{- trimPrefix "BEGIN CERTIFICATE-----" $block | nospace | b64dec | sha256sum -}}
{{- end -}}

{{/* The fingerprint of the CA in tls.existingSecret, or nothing if it is unknown. */}}
{{- define "dkron.existingFingerprint" -}}
{{- with lookup "v1" "Secret" .Release.Namespace .Values.tls.existingSecret | dig "data" "tls.crt" "" -}}
  {{- include "dkron.fingerprint" (b64dec .) -}}
{{- else -}}
  {{- .Values.tls.fingerprint | default "" | replace ":" "" | lower -}}
{{- end -}}
{{- end -}}

{{/* Why these values cannot work with join tokens, or nothing. */}}
{{- define "dkron.joinObstacle" -}}
{{- $all := .Values -}}
{{- $tags := include "dkron.agentTags" . | fromJsonArray -}}
{{- $variable := "" -}}
{{- range $role, $pattern := dict "agent" "^DKRON_TAGS?$" "server" "^DKRON_HTTP_ALLOWED_HOSTS$" -}}
  {{- range (get $all $role).env -}}
    {{- if regexMatch $pattern .name }}{{ $variable = printf "%s is set in %s.env instead of %s.config" .name $role $role }}{{ end -}}
  {{- end -}}
{{- end -}}
{{- if not (and $all.tls.enabled $all.gossipEncryption.enabled $all.jobSecrets.enabled) -}}
  tls, gossipEncryption or jobSecrets is off
{{- else if $variable -}}
  {{ $variable }}
{{- else if or (regexMatch "\\s" (join "" $tags)) (ge (len (join " " $tags)) 180) -}}
  the agents' tags contain a space or are longer than 180 bytes
{{- else if and $all.tls.existingSecret (not (or (include "dkron.federationToken" .) (include "dkron.existingFingerprint" .))) -}}
  the chart cannot read tls.existingSecret, and tls.fingerprint is empty
{{- end -}}
{{- end -}}

{{/* "true" or nothing. With --reuse-values, a release of an earlier chart has no such section. */}}
{{- define "dkron.wantsJoinTokens" -}}
{{- if and .Values.tls.enabled (.Values.joinTokens | default dict | dig "enabled" true) }}true{{ end -}}
{{- end -}}

{{/* "true" or nothing. */}}
{{- define "dkron.usesJoinTokens" -}}
{{- if and (include "dkron.wantsJoinTokens" .) (not (include "dkron.joinObstacle" .)) }}true{{ end -}}
{{- end -}}

{{/* The Secrets with the pre-shared tokens. Takes the root and the CA's fingerprint. */}}
{{- define "dkron.joinSecrets" -}}
{{- $root := first . -}}
{{- $name := include "dkron.name" $root -}}
{{- $stored := (lookup "v1" "Secret" $root.Release.Namespace (printf "%s-server-join" $name)).data | default dict -}}
{{- if and $stored (not (get $stored "token" | b64dec | contains (last .))) -}}
  {{- if include "dkron.federationToken" $root }}{{ fail "federation.token has another CA than this release; use the token of a release in the same cluster" }}{{ end -}}
  {{- fail "the CA's certificate has changed, but the servers keep the first one on their volumes; put it back, and use `dkron rotate ca`" -}}
{{- end -}}
{{- $seed := get $stored "seed" | b64dec | default (randAlphaNum 48) -}}
{{- $tags := include "dkron.agentTags" $root | fromJsonArray | join " " -}}
{{- $address := printf "%s-peers.%s.svc:6868" $name $root.Release.Namespace -}}
{{- $server := printf "dkron1.server.%s.%s@%s" (last .) (printf "server %s" $seed | sha256sum) $address -}}
{{- with include "dkron.federationToken" $root -}}
  {{- /* All regions accept one token, so an empty server can join through whichever has survived. */ -}}
  {{- $remote := include "dkron.federationAddresses" (list $root 6868) | fromJsonArray -}}
  {{- $server = printf "%s@%s" . (prepend $remote $address | join ",") -}}
{{- end -}}
{{- /* Other tags give another token, so that a server with an outdated file cannot bind a new agent to the old tags. */ -}}
{{- $agent := printf "dkron1.agent.%s.%s@%s" (last .) (printf "agent %s %s" $tags $seed | sha256sum) $address -}}
---
apiVersion: v1
kind: Secret
metadata:
  {{- include "dkron.metadata" (list $root "server-join") | nindent 2 }}
data:
  seed: {{ b64enc $seed }}
  # An empty server needs it after the CA has been rotated.
  token: {{ b64enc $server }}
  accepted: {{ printf "%s\n%s %s\n" $server $agent $tags | b64enc }}
---
apiVersion: v1
kind: Secret
metadata:
  {{- include "dkron.metadata" (list $root "agent-join") | nindent 2 }}
data:
  token: {{ b64enc $agent }}
{{- end -}}
