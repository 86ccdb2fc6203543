{{/* The pod template of servers and agents. Takes the root and "server" or "agent". */}}
{{- define "dkron.pod" -}}
{{- $root := first . -}}
{{- $role := last . -}}
{{- $isServer := eq $role "server" -}}
{{- $all := $root.Values -}}
{{- $values := get $all $role -}}
{{- $name := include "dkron.name" $root -}}
{{- $image := include "dkron.image" $root -}}
{{- $joins := include "dkron.usesJoinTokens" $root -}}
{{- $issuesAtStart := and $all.tls.enabled (not $joins) -}}
{{- $adoptsCa := and $joins $isServer (not (include "dkron.federationToken" $root)) -}}
{{- /* With --reuse-values, a release of an earlier chart has no such section. */ -}}
{{- $plugins := $all.plugins | default dict -}}
metadata:
  labels:
    {{- merge (include "dkron.selector" . | fromYaml) $values.podLabels | toYaml | nindent 4 }}
  annotations:
    {{- /* Only an empty server uses bootstrap-expect, so scaling need not restart a pod. */}}
    {{- $checksum := omit (include "dkron.config" . | fromJson) "bootstrap-expect" | toJson | sha256sum }}
    {{- $own := dict "checksum/config" $checksum "kubectl.kubernetes.io/default-container" "dkron" }}
    {{- with $values.processors }}
    {{- $_ := set $own "checksum/processors" (toJson . | sha256sum) }}
    {{- end }}
    {{- merge $own $values.podAnnotations | toYaml | nindent 4 }}
spec:
  {{- include "dkron.podSettings" . | nindent 2 }}
  terminationGracePeriodSeconds: {{ add $values.drainSeconds 30 }}
  {{- if and $isServer (ne $all.server.antiAffinity "none") }}
  affinity:
    {{- include "dkron.antiAffinity" $root | nindent 4 }}
  {{- end }}
  {{- if or $issuesAtStart $plugins.image }}
  initContainers:
  {{- end }}
  {{- if $plugins.image }}
    - name: plugins
      image: {{ quote $plugins.image }}
      imagePullPolicy: {{ $all.image.pullPolicy }}
      command: [/bin/sh, -c, 'cp -fL "$0"/dkron-* /run/dkron/plugins']
      args: [{{ $plugins.path | default "/plugins" | quote }}]
      securityContext: {{ toJson $all.securityContext }}
      resources: {{ toJson $values.resources }}
      volumeMounts:
        - {name: plugins, mountPath: /run/dkron/plugins}
  {{- end }}
  {{- if $issuesAtStart }}
    # A certificate names its node, and an agent's name is not known in advance. Only this container sees the CA's key.
    - name: certificate
      image: {{ quote $image }}
      imagePullPolicy: {{ $all.image.pullPolicy }}
      # It runs again with the old files in place when the node restarts.
      command: [/bin/sh, -c, 'rm -f /run/dkron/tls/*.pem && exec /usr/local/bin/dkron tls cert create "$@"', certificate]
      args:
        - --{{ $role }}
        - --node-name=$(POD_NAME)
        - --days={{ $all.tls.days }}
        - --dir=/run/dkron/tls
        - --ca-file=/run/dkron/issuer/tls.crt
        - --ca-key-file=/run/dkron/issuer/tls.key
        {{- if $isServer }}
        - --ip=$(POD_IP)
        {{- range include "dkron.apiHosts" (list $root (list "$(POD_NAME)")) | fromJsonArray }}
        - --dns={{ . }}
        {{- end }}
        {{- end }}
      env:
        {{- include "dkron.podVariables" . | nindent 8 }}
      securityContext: {{ toJson $all.securityContext }}
      resources: {{ toJson $values.resources }}
      volumeMounts:
        - {name: issuer, mountPath: /run/dkron/issuer, readOnly: true}
        - {name: tls, mountPath: /run/dkron/tls}
  {{- end }}
  containers:
    - name: dkron
      image: {{ $values.image | default $image | quote }}
      imagePullPolicy: {{ $all.image.pullPolicy }}
      command: [/usr/local/bin/dkron]
      args:
        - agent
        - --config=/etc/dkron/dkron.json
        - --node-name=$(POD_NAME)
        - --bind-addr=[$(POD_IP)]:8946
        - --advertise-addr=[$(POD_IP)]:8946
        {{- if $adoptsCa }}
        # The CA that an empty server starts with. Commands use the variable, which follows rotations.
        - --trusted-ca-file=/run/dkron/issuer/tls.crt
        {{- end }}
      env:
        {{- include "dkron.environment" . | nindent 8 }}
      ports:
        - {name: gossip-tcp, containerPort: 8946}
        - {name: gossip-udp, containerPort: 8946, protocol: UDP}
        - {name: rpc, containerPort: 6868}
        {{- if $isServer }}
        - {name: api, containerPort: 8080}
        {{- end }}
      {{- if $isServer }}
      {{- include "dkron.serverProbes" $root | nindent 6 }}
      {{- else }}
      readinessProbe:
        tcpSocket: {port: rpc}
        periodSeconds: 5
      {{- end }}
      securityContext: {{ toJson $all.securityContext }}
      resources: {{ toJson $values.resources }}
      volumeMounts:
        - {name: data, mountPath: /dkron.data}
        - {name: tmp, mountPath: /tmp}
        - {name: config, mountPath: /etc/dkron, readOnly: true}
        {{- if $plugins.image }}
        - {name: plugins, mountPath: /run/dkron/plugins, readOnly: true}
        {{- end }}
        {{- if $joins }}
        - {name: join, mountPath: /run/dkron/join, readOnly: true}
        {{- if $adoptsCa }}
        - {name: issuer, mountPath: /run/dkron/issuer, readOnly: true}
        {{- end }}
        {{- else if $issuesAtStart }}
        - {name: ca, mountPath: /run/dkron/ca, readOnly: true}
        - {name: tls, mountPath: /run/dkron/tls, readOnly: true}
        {{- end }}
        {{- if and $isServer $all.jobSecrets.enabled }}
        - {name: job-secrets, mountPath: /run/dkron/job-secrets, readOnly: true}
        {{- end }}
        {{- range $values.volumeMounts }}
        - {{ toJson . }}
        {{- end }}
  volumes:
    - {name: tmp, emptyDir: {}}
    {{- if $values.processorSecret }}
    - name: config
      projected:
        defaultMode: 0440
        sources:
          - configMap: {name: {{ $name }}-{{ $role }}}
          - secret: {name: {{ quote $values.processorSecret }}}
    {{- else }}
    - {name: config, configMap: {name: {{ $name }}-{{ $role }}}}
    {{- end }}
    {{- if $plugins.image }}
    - {name: plugins, emptyDir: {}}
    {{- end }}
    {{- if not (or $isServer $all.agent.persistence.enabled) }}
    - {name: data, emptyDir: {}}
    {{- end }}
    {{- if or $issuesAtStart $adoptsCa }}
    - name: issuer
      secret: {secretName: {{ include "dkron.secretName" (list $root "tls") }}, defaultMode: 0440}
    {{- end }}
    {{- if $joins }}
    - name: join
      secret: {secretName: {{ $name }}-{{ $role }}-join, defaultMode: 0440}
    {{- else if $issuesAtStart }}
    - {name: tls, emptyDir: {medium: Memory}}
    - name: ca
      secret: {secretName: {{ include "dkron.secretName" (list $root "tls") }}, items: [{key: tls.crt, path: ca.crt}]}
    {{- end }}
    {{- if and $isServer $all.jobSecrets.enabled }}
    - name: job-secrets
      secret: {secretName: {{ include "dkron.secretName" (list $root "jobSecrets") }}, defaultMode: 0440}
    {{- end }}
    {{- range $values.volumes }}
    - {{ toJson . }}
    {{- end }}
{{- end -}}

{{/* The fields that every pod has. Takes the root and "server" or "agent". */}}
{{- define "dkron.podSettings" -}}
{{- $all := (first .).Values -}}
{{- $values := get $all (last .) -}}
serviceAccountName: {{ include "dkron.name" (first .) }}-{{ last . }}
# The variables of a Service named dkron-* would look like settings.
enableServiceLinks: false
securityContext: {{ toJson $all.podSecurityContext }}
{{- range $field := list "nodeSelector" "tolerations" "priorityClassName" }}
{{- with get $values $field }}
{{ $field }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- with $all.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- end -}}

{{/* Takes values with a size and a className. */}}
{{- define "dkron.dataClaim" -}}
- metadata:
    name: data
  spec:
    accessModes: [ReadWriteOnce]
    {{- with .className }}
    storageClassName: {{ quote . }}
    {{- end }}
    resources:
      requests:
        storage: {{ .size }}
{{- end -}}

{{- define "dkron.podVariables" -}}
- {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
- {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
{{- end -}}

{{/* Commands read the same variables, so `kubectl exec POD -- dkron status` needs no flags on a server. */}}
{{- define "dkron.environment" -}}
{{- $root := first . -}}
{{- $role := last . -}}
{{- $joins := include "dkron.usesJoinTokens" $root -}}
{{- include "dkron.podVariables" . }}
{{- /* The configuration decides; the image would take every pod without a persistent volume for a new node. */}}
- {name: DKRON_INITIAL_JOB_DIR, value: ""}
{{- if $joins }}
- {name: DKRON_TRUSTED_CA_FILE, value: /dkron.data/credentials/ca.pem}
{{- else if $root.Values.tls.enabled }}
- {name: DKRON_CERT_FILE, value: "/run/dkron/tls/{{ $role }}-$(POD_NAME).pem"}
- {name: DKRON_KEY_FILE, value: "/run/dkron/tls/{{ $role }}-$(POD_NAME)-key.pem"}
- {name: DKRON_TRUSTED_CA_FILE, value: /run/dkron/ca/ca.crt}
{{- end }}
{{- if and $root.Values.gossipEncryption.enabled (or (eq $role "server") (not $joins)) (not (include "dkron.federationToken" $root)) }}
- name: DKRON_ENCRYPT
  valueFrom: {secretKeyRef: {name: {{ include "dkron.secretName" (list $root "gossipEncryption") }}, key: key}}
{{- end }}
{{- if eq $role "server" }}
- {name: DKRON_API_ADDR, value: "{{ include "dkron.scheme" $root }}://localhost:8080"}
{{- include "dkron.administrator" $root }}
{{- end }}
{{- range (get $root.Values $role).env }}
- {{ toJson . }}
{{- end }}
{{- end -}}

{{- define "dkron.administrator" -}}
{{- if .Values.auth.enabled }}
{{- range list "username" "password" }}
- name: DKRON_{{ upper . }}
  valueFrom: {secretKeyRef: {name: {{ include "dkron.secretName" (list $ "auth") }}, key: {{ . }}}}
{{- end }}
{{- end }}
{{- end -}}

{{/* Only readiness depends on a leader, so a server is never restarted for lack of one. */}}
{{- define "dkron.serverProbes" -}}
{{- $scheme := include "dkron.scheme" . | upper -}}
startupProbe:
  httpGet: {path: /health/live, port: api, scheme: {{ $scheme }}}
  periodSeconds: 2
  timeoutSeconds: 2
  failureThreshold: 900
livenessProbe:
  httpGet: {path: /health/live, port: api, scheme: {{ $scheme }}}
  periodSeconds: 10
  timeoutSeconds: 5
  failureThreshold: 6
readinessProbe:
  httpGet: {path: /health/ready, port: api, scheme: {{ $scheme }}}
  periodSeconds: 2
  timeoutSeconds: 2
  failureThreshold: 3
{{- end -}}

{{- define "dkron.antiAffinity" -}}
{{- $labels := include "dkron.selector" (list . "server") | fromYaml -}}
{{- $term := dict "topologyKey" .Values.server.topologyKey "labelSelector" (dict "matchLabels" $labels) -}}
podAntiAffinity:
  {{- if eq .Values.server.antiAffinity "required" }}
  requiredDuringSchedulingIgnoredDuringExecution: [{{ toJson $term }}]
  {{- else }}
  preferredDuringSchedulingIgnoredDuringExecution: [{weight: 100, podAffinityTerm: {{ toJson $term }}}]
  {{- end }}
{{- end -}}
