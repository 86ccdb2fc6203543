apiVersion: v1
kind: Service
metadata:
  {{- include "dkron.metadata" (list . "api") | nindent 2 }}
  annotations: {{ toJson .Values.service.annotations }}
spec:
  type: {{ .Values.service.type }}
  selector:
    {{- include "dkron.selector" (list . "server") | nindent 4 }}
  ports:
    - {name: api, port: {{ .Values.service.port }}, targetPort: api, appProtocol: {{ include "dkron.scheme" . }}}
---
# Reaches each server while there is no leader, for recovery and for metrics.
apiVersion: v1
kind: Service
metadata:
  {{- include "dkron.metadata" (list . "peers") | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "dkron.selector" (list . "server") | nindent 4 }}
  ports:
    - {name: api, port: 8080, targetPort: api}
    - {name: rpc, port: 6868, targetPort: rpc}
