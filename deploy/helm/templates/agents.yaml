{{- $agent := list . "agent" }}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "dkron.metadata" $agent | nindent 2 }}
spec:
  {{- if not (kindIs "invalid" .Values.agent.replicas) }}
  replicas: {{ .Values.agent.replicas }}
  {{- end }}
  # A new agent starts before an old one drains, so that jobs keep a node to run on.
  strategy:
    rollingUpdate: {maxUnavailable: 0}
  minReadySeconds: 5
  selector:
    matchLabels:
      {{- include "dkron.selector" $agent | nindent 6 }}
  template:
    {{- include "dkron.pod" $agent | nindent 4 }}
