# docs/kubernetes.md in kz's repository explains these values by task.

# The prefix of all names. The default is the name of the release.
fullnameOverride: ""
clusterDomain: cluster.local

image:
  repository: kz
  # The default is the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# These two meet the pod security standard `restricted`, and apply to all pods.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}

tls:
  # A Secret with tls.crt, tls.key and ca.crt. It turns on TLS for Kafka and ZooKeeper.
  # Every certificate of this CA has full access, so use a CA that signs nothing else.
  secretName: ""

scram:
  # A Secret in which each key is a user, and its value the password. Kafka clients must then log in. It requires TLS.
  secretName: ""
  # Denies these users everything that no ACL allows.
  acls: false
  # Confirms an upgrade that opens a protected cluster: `acls`, or `logins` for both the logins and the ACLs.
  remove: ""

zookeeper:
  enabled: true
  # Fixed for the life of the volumes.
  replicas: 3
  # Keys of zoo.cfg. These timeouts are those of `kz deploy init`.
  config:
    tickTime: 250
    syncLimit: 6
    initLimit: 80
    maxSessionTimeout: 40000
    autopurge.purgeInterval: 1
    autopurge.snapRetainCount: 5
  storage:
    size: 2Gi
    # The default is the cluster's default class.
    className: ""
  resources:
    requests: {cpu: 50m, memory: 128Mi}
  # Whether the pods must run on different nodes: preferred or required.
  antiAffinity: preferred
  # How long a pod that is deleted waits until the other servers have a quorum without it.
  terminationGracePeriodSeconds: 604800
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  podAnnotations: {}
  podLabels: {}
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []

# With zookeeper.enabled=false, the brokers' zookeeper.connect: HOST:PORT[,HOST:PORT...][/CHROOT]
externalZookeeper: ""

kafka:
  enabled: true
  # The brokers have the ids 0 to replicas - 1.
  replicas: 3
  # Keys of server.properties. These timeouts are those of `kz deploy init`. With three or more brokers, the replication
  # factors default to 3 and min.insync.replicas to 2.
  config:
    zookeeper.session.timeout.ms: 2500
    zookeeper.connection.timeout.ms: 18000
    kz.leader.election.wait.ms: 120000
  # Sets broker.rack to the zone of the node. It needs Kubernetes 1.35, or the feature gate PodTopologyLabelsAdmission.
  racksFromZones: false
  # A third listener and one Service for each broker, for clients outside of Kubernetes.
  external:
    enabled: false
    # NodePort or LoadBalancer
    type: NodePort
    # The host that a broker advertises, with {id} for its id. With NodePort, the default is the address of its node.
    host: ""
    # With NodePort, the port of broker 0. The others follow. With LoadBalancer, all brokers have the port 9094.
    firstNodePort: 30092
    # Annotations of the Services, with {id} for the broker's id.
    annotations: {}
  storage:
    size: 10Gi
    className: ""
  resources:
    requests: {cpu: 100m, memory: 512Mi}
  antiAffinity: preferred
  # How long a pod that is deleted waits until no partition needs it for min.insync.replicas.
  terminationGracePeriodSeconds: 604800
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  podAnnotations: {}
  podLabels: {}
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []

console:
  enabled: false
  # A Secret with the key `password`, for the user admin. By default, the chart generates one.
  secretName: ""
  # The URL in the browser, if it is not localhost or an IP address.
  publicUrl: ""
  readOnly: false
  resources:
    requests: {cpu: 10m, memory: 64Mi}
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  podAnnotations: {}
  podLabels: {}
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []

# For the pods of `helm test` and of the check before an upgrade.
hookResources:
  requests: {cpu: 10m, memory: 64Mi}

# For the Prometheus operator.
serviceMonitor:
  enabled: false
  interval: 30s
  labels: {}
