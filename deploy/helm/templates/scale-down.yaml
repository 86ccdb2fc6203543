{{- /* Stopped servers count as voters until they are removed. Their keys are not revoked, so their volumes can be used again. */}}
{{- $name := include "dkron.name" . }}
{{- $replicas := int .Values.server.replicas }}
{{- $before := lookup "apps/v1" "StatefulSet" .Release.Namespace (printf "%s-server" $name) | dig "spec" "replicas" 0 | int }}
{{- $unfinished := lookup "batch/v1" "Job" .Release.Namespace (printf "%s-scale-down" $name) }}
{{- if or (gt $before $replicas) $unfinished }}
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "dkron.metadata" (list . "scale-down") | nindent 2 }}
  annotations:
    helm.sh/hook: post-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  activeDeadlineSeconds: {{ add .Values.server.drainSeconds 240 }}
  template:
    metadata:
      labels:
        {{- merge (include "dkron.selector" (list . "scale-down") | fromYaml) .Values.server.podLabels | toYaml | nindent 8 }}
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      {{- include "dkron.podSettings" (list . "server") | nindent 6 }}
      containers:
        - name: dkron
          image: {{ include "dkron.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command:
            - /bin/sh
            - -c
            # `dkron leave` refuses while the server still counts as alive.
            - |
              api=--api-addr=$0
              for server; do
                until peers=`dkron raft list-peers "$api"` && ! echo "$peers" | grep -qF " $server "; do
                  dkron leave --node="$server" "$api" || :
                  sleep 1
                done
              done
          args:
            - {{ include "dkron.scheme" . }}://{{ $name }}-api.{{ .Release.Namespace }}.svc:{{ .Values.service.port }}
            {{- range untilStep $replicas 5 1 }}
            - {{ $name }}-server-{{ . }}
            {{- end }}
          env:
            {{- include "dkron.administrator" . | nindent 12 }}
            {{- if .Values.tls.enabled }}
            - {name: DKRON_TRUSTED_CA_FILE, value: /run/dkron/ca/ca.crt}
            {{- end }}
          securityContext: {{ toJson .Values.securityContext }}
          resources: {{ toJson .Values.server.resources }}
      {{- if .Values.tls.enabled }}
          volumeMounts:
            - {name: ca, mountPath: /run/dkron/ca, readOnly: true}
      volumes:
        - name: ca
          secret: {secretName: {{ include "dkron.trustedSecret" . }}, items: [{key: tls.crt, path: ca.crt}]}
      {{- end }}
{{- end }}
