# docs/operate/kubernetes.md and docs/reference/containers.md explain these values.

image:
  # The Dockerfile's target `full`.
  repository: proconsul
  # Defaults to the chart's version with "-full", the JIT build. The native build is VERSION-native-full, which you
  # must set again at each upgrade. Never reuse a tag: nodes keep the image that they have.
  tag: ""
  # Takes precedence over the tag.
  digest: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# Replaces "proconsul" in resource names and selectors. Set it only at the first install.
nameOverride: ""
# Prefix of all resource names. Defaults to the release name, with "-proconsul" unless it contains that.
fullnameOverride: ""
datacenter: dc1
# DNS domain of the catalog.
domain: consul
# DNS domain of Kubernetes.
clusterDomain: cluster.local

server:
  replicas: 3
  storage:
    size: 10Gi
    # Empty selects the default class.
    className: ""
  # "required" never places two servers on one node; "preferred" does if it must.
  antiAffinity: preferred
  ui: true
  # Agent configuration that overrides the chart's. It is stored in a ConfigMap.
  config: {}
  # Secrets with further .json or .hcl configuration files.
  configSecrets: []
  resources:
    requests: { cpu: 100m, memory: 256Mi }
    limits: { memory: 1Gi }
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  podAnnotations: {}
  podLabels: {}

# One client agent per node.
client:
  enabled: false
  config: {}
  configSecrets: []
  resources:
    requests: { cpu: 50m, memory: 128Mi }
    limits: { memory: 512Mi }
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  podAnnotations: {}
  podLabels: {}

# A Job generates each of the next three secrets once, unless `existingSecret` names yours.
acl:
  enabled: true
  # Keys: management, agent, dns, metrics, backup. Each is a UUID.
  existingSecret: ""
gossip:
  enabled: true
  # Key: key.
  existingSecret: ""
tls:
  enabled: true
  # Keys: ca.crt, tls.crt, tls.key, as cert-manager writes them.
  existingSecret: ""
  # Further names and the validity of the generated certificate.
  dnsNames: []
  days: 3650

# The Service of the HTTP API and the web UI.
service:
  type: ClusterIP
  annotations: {}

dns:
  enabled: true
  # Sets `dns_config.use_cache`. With `client.enabled`, the client agents then serve DNS, also without servers.
  useCache: false
  # A fixed address from the cluster's service range. CoreDNS forwards only to addresses.
  clusterIP: ""
  # Writes the forwarding rule to the ConfigMap that CoreDNS imports on k3s and AKS. Needs `clusterIP`.
  coreDNS:
    enabled: false
    namespace: kube-system
    configMap: coredns-custom

metrics:
  enabled: true
  # Needs the Prometheus Operator.
  podMonitor:
    enabled: false
    interval: 30s
    labels: {}

backup:
  enabled: false
  schedule: "17 3 * * *"
  # Number of snapshots to retain.
  keep: 14
  # The alert ProconsulBackupTooOld fires if the newest backup is older. Change it with the schedule.
  maxAge: 26h
  existingClaim: ""
  storage:
    size: 10Gi
    className: ""

# Placement and resources of the Jobs and of the backup.
jobs:
  resources:
    requests: { cpu: 50m, memory: 64Mi }
    limits: { memory: 256Mi }
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  podAnnotations: {}
  podLabels: {}

disruptionBudget:
  enabled: true

# Only agents reach the RPC and gossip ports. The lists are NetworkPolicy peers; an empty list admits nobody.
networkPolicy:
  enabled: true
  # HTTP API, web UI, gRPC and metrics.
  apiFrom:
    - podSelector: {}
  dnsFrom:
    - podSelector: {}
    - namespaceSelector:
        matchLabels: { kubernetes.io/metadata.name: kube-system }
  # Agents outside the release.
  agentsFrom: []

# On OpenShift, set the three IDs to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 100
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
