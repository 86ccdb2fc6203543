{{- $name := include "dkron.name" . }}
{{- $server := list . "server" }}
{{- $replicas := int .Values.server.replicas }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (printf "%s-server" $name) }}
{{- if le (mul 2 $replicas) (int .spec.replicas) }}
{{- fail (printf "going from %d servers to %d would lose quorum; restore a snapshot in a new release instead" (int .spec.replicas) $replicas) }}
{{- end }}
{{- /* The controller replaces a ready server even while another is down, and ignores the disruption budget. The override
names a revision so that --reuse-values does not carry it into later upgrades. */}}
{{- $ready := dig "status" "readyReplicas" 0 . | int }}
{{- if and (lt $ready (int .spec.replicas)) (ne (int $.Values.server.repairRevision) $.Release.Revision) }}
{{- fail (printf "only %d of %d servers are ready, so an upgrade could lose quorum; wait for them, or add --set server.repairRevision=%d if this upgrade repairs them" $ready (int .spec.replicas) $.Release.Revision) }}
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
    {{- include "dkron.dataClaim" .Values.server.storage | nindent 4 }}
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
