{{- $agent := list . "agent" }}
apiVersion: apps/v1
kind: {{ .Values.agent.persistence.enabled | ternary "StatefulSet" "Deployment" }}
metadata:
  {{- include "dkron.metadata" $agent | nindent 2 }}
spec:
  {{- if not (kindIs "invalid" .Values.agent.replicas) }}
  replicas: {{ .Values.agent.replicas }}
  {{- end }}
  {{- if .Values.agent.persistence.enabled }}
  # Kubernetes requires the field. Nothing looks up an agent in DNS, so there is no such Service.
  serviceName: {{ include "dkron.name" . }}-agent
  podManagementPolicy: Parallel
  volumeClaimTemplates:
    {{- include "dkron.dataClaim" .Values.agent.persistence | nindent 4 }}
  {{- else }}
  # A new agent starts before an old one drains, so that jobs keep a node to run on.
  strategy:
    rollingUpdate: {maxUnavailable: 0}
  {{- end }}
  minReadySeconds: 5
  selector:
    matchLabels:
      {{- include "dkron.selector" $agent | nindent 6 }}
  template:
    {{- include "dkron.pod" $agent | nindent 4 }}
