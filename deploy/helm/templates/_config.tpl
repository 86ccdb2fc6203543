{{/* The configuration file. Takes the root and "server" or "agent". */}}
{{- define "dkron.config" -}}
{{- $root := first . -}}
{{- $role := last . -}}
{{- $values := get $root.Values $role -}}
{{- $servers := printf "app.kubernetes.io/name=dkron,app.kubernetes.io/instance=%s,app.kubernetes.io/component=server" $root.Release.Name -}}
{{- $isFederated := include "dkron.federationToken" $root -}}
{{- $remote := include "dkron.federationAddresses" (list $root 8946) | fromJsonArray -}}
{{- $config := dict
  "data-dir" "/dkron.data"
  "retry-join" (prepend $remote (printf "provider=k8s label_selector=%q" $servers))
  "drain-timeout" (printf "%ds" (int $values.drainSeconds))
  "acl-enabled" $root.Values.auth.enabled -}}
{{- with $root.Values.region }}{{ $_ := set $config "region" . }}{{ end -}}
{{- if eq $role "server" -}}
  {{- $_ := set $config "server" true -}}
  {{- /* With a lower number, empty servers could form a second cluster while the others are down. */ -}}
  {{- $_ := set $config "bootstrap-expect" (int $root.Values.server.replicas) -}}
  {{- if $isFederated -}}
    {{- $_ := set $config "bootstrap-expect" 0 -}}
    {{- $_ := set $config "federation-mode" "passive" -}}
  {{- end -}}
  {{- if $root.Values.serviceMonitor.enabled -}}
    {{- $_ := set $config "enable-prometheus" true -}}
  {{- end -}}
  {{- if $root.Values.jobSecrets.enabled -}}
    {{- $_ := set $config "secrets-key-file" "/run/dkron/job-secrets/key" -}}
  {{- end -}}
{{- end -}}
{{- if ($root.Values.plugins | default dict).image -}}
  {{- $_ := set $config "plugin-dir" "/run/dkron/plugins" -}}
{{- end -}}
{{- $reserved := list "server" "node-name" "bind-addr" "advertise-addr" "rpc-port" "encrypt" "username" "password"
  "cert-file" "key-file" "trusted-ca-file" "disable-http-tls" "client-cert-auth"
  "credentials-dir" "ca-key-file" "join-token" "join-token-file" "preshared-join-tokens-file" -}}
{{- range $key, $value := $values.config -}}
  {{- if or (hasKey $config $key) (has $key $reserved) -}}
    {{- fail (printf "%s.config cannot set %s, because the chart depends on it; remove it" $role $key) -}}
  {{- end -}}
  {{- $_ := set $config $key $value -}}
{{- end -}}
{{- /* The jobs of a release that was installed without job-dir may rely on their directory and their home. */ -}}
{{- $installed := lookup "v1" "ConfigMap" $root.Release.Namespace (printf "%s-%s" (include "dkron.name" $root) $role) -}}
{{- $takesJobDir := or (not $installed) (get ($installed | dig "data" "dkron.json" "{}" | fromJson) "job-dir") -}}
{{- if and $takesJobDir (not (hasKey $config "job-dir")) -}}
  {{- $_ := set $config "job-dir" "/tmp/jobs" -}}
{{- end -}}
{{- if include "dkron.usesJoinTokens" $root -}}
  {{- $_ := set $config "credentials-dir" "/dkron.data/credentials" -}}
  {{- $_ := set $config "join-token-file" "/run/dkron/join/token" -}}
  {{- if eq $role "server" -}}
    {{- if not $isFederated }}{{ $_ := set $config "ca-key-file" "/run/dkron/issuer/tls.key" }}{{ end -}}
    {{- $_ := set $config "preshared-join-tokens-file" "/run/dkron/join/accepted" -}}
    {{- $_ := set $config "cert-lifetime" (get $config "cert-lifetime" | default (printf "%dh" (mul 24 $root.Values.tls.days))) -}}
    {{- /* The certificate names these hosts. All five servers are listed, so that scaling restarts no pod. */ -}}
    {{- $pods := list -}}
    {{- range until 5 }}{{ $pods = append $pods (printf "%s-server-%d" (include "dkron.name" $root) .) }}{{ end -}}
    {{- $allowed := get $config "http-allowed-hosts" | default "*" | include "dkron.listSetting" | fromJsonArray -}}
    {{- $_ := set $config "http-allowed-hosts" (concat $allowed (include "dkron.apiHosts" (list $root $pods) | fromJsonArray)) -}}
  {{- end -}}
{{- end -}}
{{- $isPrivate := and $root.Values.tls.enabled $root.Values.gossipEncryption.enabled -}}
{{- if and $root.Values.auth.enabled (not $isPrivate) (not (get $config "allow-insecure-cluster")) -}}
  {{- fail (printf "auth needs tls and gossipEncryption; enable both, or set %s.config.allow-insecure-cluster" $role) -}}
{{- end -}}
{{- if not (or $root.Values.auth.enabled (get $config "allow-insecure-cluster")) -}}
  {{- fail (printf "without auth, anyone who can reach a pod can run commands; enable it, or set %s.config.allow-insecure-cluster" $role) -}}
{{- end -}}
{{- toPrettyJson $config -}}
{{- end -}}

{{/* Takes a setting that is a list or comma-separated text, and gives a JSON array. */}}
{{- define "dkron.listSetting" -}}
{{- kindIs "string" . | ternary (splitList "," (toString .)) . | toJson -}}
{{- end -}}
