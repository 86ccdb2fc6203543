{{/*
A release with federation.token joins the cluster of another release. It has no CA and no gossip key of its own, so
its empty servers cannot start without that cluster.
*/}}

{{/* The token without its addresses, or nothing. With --reuse-values, a release of an earlier chart has no such section. */}}
{{- define "dkron.federationToken" -}}
{{- (.Values.federation | default dict).token | default "" | splitList "@" | first -}}
{{- end -}}

{{/* The other regions' servers as a JSON array. Takes the root and a port. */}}
{{- define "dkron.federationAddresses" -}}
{{- $addresses := list -}}
{{- range ((first .).Values.federation | default dict).servers -}}
  {{- $addresses = append $addresses (printf (contains ":" . | ternary "[%s]:%d" "%s:%d") . (last $)) -}}
{{- end -}}
{{- toJson $addresses -}}
{{- end -}}

{{- define "dkron.checkFederation" -}}
{{- $all := .Values -}}
{{- $federation := $all.federation | default dict -}}
{{- if or $federation.token $federation.servers -}}
  {{- if not (and $federation.token $federation.servers $all.region $all.tls.trustedSecret) -}}
    {{- fail "to join another region, set all of federation.token, federation.servers, region and tls.trustedSecret" -}}
  {{- end -}}
  {{- /* The schema's error would quote the token. */ -}}
  {{- if not (regexMatch "^dkron1\\.server\\.[0-9a-f]{64}\\.[^@\\s]+@" $federation.token) -}}
    {{- fail "federation.token is not a server's join token, which starts with dkron1.server" -}}
  {{- end -}}
  {{- if not (include "dkron.usesJoinTokens" .) -}}
    {{- fail (printf "federation needs join tokens, but %s" (include "dkron.joinObstacle" . | default "joinTokens.enabled is false")) -}}
  {{- end -}}
  {{- /* A pod's name is its node name, and this token lets a server replace one of the same name. */ -}}
  {{- if contains (printf "@%s-peers." (include "dkron.name" .)) $federation.token -}}
    {{- fail "federation.token is from a release of the same name; give each region's release its own name, and use the other one's token" -}}
  {{- end -}}
{{- else if lookup "v1" "Secret" .Release.Namespace (printf "%s-federation" (include "dkron.name" .)) -}}
  {{- fail (printf "this release has joined another region, and could form a second cluster without federation.token; set it, or delete the Secret %s-federation to start a new cluster" (include "dkron.name" .)) -}}
{{- end -}}
{{- end -}}
