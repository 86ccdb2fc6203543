# docs/reference/helm-chart.md explains these values, and values.schema.json checks them.

image:
  repository: dkron
  tag: ""  # Defaults to the chart's appVersion.
  pullPolicy: IfNotPresent
  pullSecrets: []  # Names of Secrets.

clusterDomain: cluster.local

region: ""  # Of all pods. Defaults to "global". Do not change it later.

# Joins the cluster of a release in another region instead of forming one. Needs region and tls.trustedSecret.
federation:
  token: ""  # The key `token` of the other release's Secret NAME-server-join.
  servers: []  # DNS names or IP addresses of the other regions' server pods.

# The next four sections each generate a Secret once, unless existingSecret names one. `helm template` needs the names.
auth:
  enabled: true
  existingSecret: ""  # Keys: username, password.
tls:
  enabled: true
  existingSecret: ""  # A self-signed CA. Keys: tls.crt, tls.key.
  fingerprint: ""  # SHA-256 of that CA's certificate, for `helm template`, which cannot read the Secret.
  trustedSecret: ""  # With federation, or after `dkron rotate ca`, the CAs that verify the API. Key: tls.crt.
  days: 730  # Validity of a pod's certificate.
  dnsNames: []  # Further names at which clients reach the API.
gossipEncryption:
  enabled: true
  existingSecret: ""  # Key: key.
jobSecrets:
  enabled: true
  existingSecret: ""  # Key: key.

# Agents join with a token, and certificates renew themselves. Needs tls, gossipEncryption and jobSecrets.
joinTokens:
  enabled: true

# An image whose directory `path` holds executor and processor plugins. It needs /bin/sh and cp.
plugins:
  image: ""
  path: /plugins

server:
  replicas: 3  # 1, 3 or 5.
  antiAffinity: required  # required, preferred or none.
  topologyKey: kubernetes.io/hostname
  minReadySeconds: 5
  repairRevision: 0  # Allows the upgrade to this revision of the release although a server is not ready.
  storage:
    size: 10Gi
    className: ""  # Defaults to the cluster's default class.
  # Settings of dkron. They are stored in a ConfigMap, so pass credentials through env.
  config:
    executors-allow: [http]  # A shell job on a server could read the keys.
    # snapshot-dir: s3://backups/dkron
    # snapshot-continuous: true
    # snapshot-retention: 168h
  # The contents of dkron-processor-NAME.yml, by NAME. Write a credential as ${VARIABLE}, and set that in env.
  processors: {}
  processorSecret: ""  # Or a Secret whose keys are such files.
  drainSeconds: 30
  resources:
    requests: {cpu: 100m, memory: 256Mi}
  env: []
  volumes: []
  volumeMounts: []
  podAnnotations: {}
  podLabels: {}
  serviceAccountAnnotations: {}
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""

agent:
  replicas: 2  # null leaves the number to an autoscaler.
  image: ""  # A full reference to an image with dkron and the tools of your jobs. Defaults to the servers' image.
  # Makes the agents a StatefulSet with volumes, so that a replaced agent finds its Kubernetes Jobs again.
  persistence:
    enabled: false
    size: 1Gi
    className: ""  # Defaults to the cluster's default class.
  config: {}
  drainSeconds: 30
  resources:
    requests: {cpu: 100m, memory: 128Mi}
  env: []
  volumes: []
  volumeMounts: []
  podAnnotations: {}
  podLabels: {}
  serviceAccountAnnotations: {}
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""

# Set a field to null to leave it to the platform.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
securityContext:
  readOnlyRootFilesystem: true
  allowPrivilegeEscalation: false
  capabilities: {drop: [ALL]}

# Lets the agents run Jobs in these namespaces, which must exist. Whoever can create a Job in a namespace can read its
# Secrets, so do not list the release's own. Needs agent.persistence.
kubernetesExecutor:
  enabled: false
  namespaces: []

service:
  type: ClusterIP
  port: 8080
  annotations: {}

ingress:
  enabled: false
  host: ""
  className: ""
  tlsSecret: ""
  annotations: {}

serviceMonitor:
  enabled: false
  tokenSecret: ""  # Required with auth. Key: token.
  interval: 30s
  labels: {}
