{{- $name := include "dkron.name" . }}
{{- $server := list . "server" }}
{{- $replicas := int .Values.server.replicas }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (printf "%s-server" $name) }}
{{- if le (mul 2 $replicas) (int .spec.replicas) }}
{{- fail (printf "going from %d servers to %d would lose quorum; restore a snapshot in a new release instead" (int .spec.replicas) $replicas) }}
{{- end }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "dkron.metadata" $server | nindent 2 }}
spec:
  replicas: {{ $replicas }}
  serviceName: {{ $name }}-peers
  # No server is ready without a quorum, so none may wait for another before it starts.
  podManagementPolicy: Parallel
  minReadySeconds: {{ .Values.server.minReadySeconds }}
  selector:
    matchLabels:
      {{- include "dkron.selector" $server | nindent 6 }}
  template:
    {{- include "dkron.pod" $server | nindent 4 }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.server.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.server.storage.size }}
{{- if gt $replicas 1 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "dkron.metadata" $server | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "dkron.selector" $server | nindent 6 }}
{{- end }}
