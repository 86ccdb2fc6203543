{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- $metadata := include "dkron.metadata" (list . "server") | fromYaml }}
  {{- merge $metadata (dict "labels" .Values.serviceMonitor.labels) | toYaml | nindent 2 }}
spec:
  jobLabel: app.kubernetes.io/instance
  selector:
    matchLabels:
      {{- include "dkron.selector" (list . "peers") | nindent 6 }}
  endpoints:
    - port: api
      path: /metrics
      scheme: {{ include "dkron.scheme" . }}
      interval: {{ .Values.serviceMonitor.interval }}
      {{- if .Values.auth.enabled }}
      authorization:
        credentials:
          name: {{ required "serviceMonitor.tokenSecret is empty; name a Secret with a token that may read /metrics" .Values.serviceMonitor.tokenSecret | quote }}
          key: token
      {{- end }}
      {{- if .Values.tls.enabled }}
      tlsConfig:
        serverName: {{ include "dkron.name" . }}-api
        ca:
          secret: {name: {{ include "dkron.trustedSecret" . }}, key: tls.crt}
      {{- end }}
{{- end }}
