{{- if include "dkron.federationToken" . }}
apiVersion: v1
kind: Secret
metadata:
  {{- include "dkron.metadata" (list . "federation") | nindent 2 }}
  annotations:
    # It keeps a later installation from bootstrapping a cluster.
    helm.sh/resource-policy: keep
data:
  token: {{ b64enc .Values.federation.token }}
{{- end }}
