{{- $name := include "dkron.name" . }}
{{- range $role := list "server" "agent" }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "dkron.metadata" (list $ $role) | nindent 2 }}
  annotations: {{ toJson (get $.Values $role).serviceAccountAnnotations }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "dkron.metadata" (list . "discovery") | nindent 2 }}
rules:
  - {apiGroups: [""], resources: [pods], verbs: [list]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "dkron.metadata" (list . "discovery") | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-discovery}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}-server, namespace: {{ quote .Release.Namespace }}}
  - {kind: ServiceAccount, name: {{ $name }}-agent, namespace: {{ quote .Release.Namespace }}}
{{- if .Values.kubernetesExecutor.enabled }}
{{- if not .Values.kubernetesExecutor.namespaces }}
{{- fail "kubernetesExecutor.namespaces is empty; list the namespaces in which the agents may run Jobs" }}
{{- end }}
{{- if not .Values.agent.persistence.enabled }}
{{- fail "kubernetesExecutor needs agent.persistence.enabled, because a replaced agent would otherwise abandon its running Jobs" }}
{{- end }}
{{- range $namespace := .Values.kubernetesExecutor.namespaces }}
{{- /* Releases of one name in several namespaces can share a namespace for their Jobs. */}}
{{- $role := printf "%s-executor-%s" $name $.Release.Namespace }}
{{- $metadata := merge (dict "name" $role "namespace" $namespace) (include "dkron.metadata" (list $ "executor") | fromYaml) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- toYaml $metadata | nindent 2 }}
rules:
  - {apiGroups: [batch], resources: [jobs], verbs: [create, get, delete]}
  - {apiGroups: [""], resources: [pods], verbs: [list, watch]}
  - {apiGroups: [""], resources: [pods/log], verbs: [get]}
  - {apiGroups: [""], resources: [events], verbs: [list]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- toYaml $metadata | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $role }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}-agent, namespace: {{ quote $.Release.Namespace }}}
{{- end }}
{{- end }}
