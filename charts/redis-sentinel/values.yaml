# The values of the chart redis-sentinel, with their defaults. Generated from the model.

# The product and its version. Allowed: Redis 5.0.6, Redis 6.0, Redis 6.2, Redis 7.0, Redis 8.0, Valkey 8.1,
# Valkey 9.1.
version: "Redis 7.0"

# Registry that goes before each image's repository. Empty: the repositories stand as they are. Allowed: a
# registry such as registry.example:5000/mirror, or empty.
imageRegistry: ""

# Names of the Secrets with which images are pulled.
imagePullSecrets: []

# The domain of the cluster's DNS names. Allowed: lower-case letters, digits, dashes and dots.
clusterDomain: cluster.local

# Labels that all objects get in addition, but not pods and volumes.
commonLabels: {}

# Annotations of all objects, but not of pods and volumes.
commonAnnotations: {}

# The name by which clients ask Sentinels for the master. Allowed: letters, digits, dashes, underscores and
# dots.
masterName: mymaster

# How many servers there are, how many of them must have a write, and where they may be.
servers:
  # How many replicas there are besides the master. With one, writes are refused while it restarts, unless
  # `minReplicas` is 0. Allowed: 1 to 8.
  replicas: 2
  # How many replicas must be keeping up with the master, or it refuses writes (`min-replicas-to-write`). With
  # 1 or more, a master that the network has cut off from all replicas takes writes for
  # `minReplicasLagSeconds` at most: these alone can be lost when another one takes its place. With 0 all that
  # it takes until it is reached again is lost. A write is acknowledged before replicas have it in either
  # case, so that a master that dies takes along what was on its way, commonly some milliseconds. Allowed: 0
  # to 8.
  minReplicas: 1
  # After how many seconds without a word a replica no longer counts as keeping up (`min-replicas-max-lag`).
  # Unit: s. Allowed: 2 to 3600.
  minReplicasLagSeconds: 10
  # How strictly the servers keep to different nodes. With `Hard` a node never has two of them; where there
  # are fewer nodes than servers, that is refused. Allowed: Soft, Hard, None.
  antiAffinity: Soft
  # How evenly the servers are spread over parts of the cluster, such as zones.
  topologySpread: []

# Those who watch the servers and replace the master.
sentinels:
  # How many Sentinels there are: an odd number, since one more than that bears no further loss. Allowed: 3 to
  # 9.
  count: 3
  # How many Sentinels must miss the master before another one is chosen. 0: most of them. Whatever it is,
  # most of them must agree to the choice. Allowed: 0 to 9.
  quorum: 0
  # How long a master may be silent until a Sentinel takes it for gone (`down-after-milliseconds`). A server
  # that is busy for longer with one command is taken for gone too. Unit: ms. Allowed: 1000 to 300000.
  downAfterMilliseconds: 5000
  # How long one attempt to replace a master may take; the next one begins after twice as long
  # (`failover-timeout`). Unit: ms. Allowed: 5000 to 3600000.
  failoverTimeoutMilliseconds: 60000
  # How many replicas get their data from a new master at a time (`parallel-syncs`). One that does answers
  # with old data, or none, meanwhile. Allowed: 1 to 8.
  parallelSyncs: 1
  # CPU and memory of a Sentinel.
  resources:
    # What the container asks for at least.
    requests:
      # CPU that is kept free for the container: cores (`2`) or thousandths (`500m`). Empty: none. Allowed:
      # cores such as 2, thousandths such as 500m, or empty.
      cpu: "100m"
      # Memory that is kept free for the container. Allowed: a whole number with Mi, Gi or Ti, such as 512Mi.
      memory: "32Mi"
    # What the container may use at most.
    limits:
      # CPU that the container may use at most: cores (`2`) or thousandths (`500m`). Empty: no limit. Allowed:
      # cores such as 2, thousandths such as 500m, or empty.
      cpu: ""
      # Memory that the container may use at most. Allowed: a whole number with Mi, Gi or Ti, such as 512Mi.
      memory: "64Mi"
  # Where a Sentinel keeps for whom it has voted, and who the master is.
  storage:
    # Where a Sentinel's own file lies. `EmptyDir` is refused: a Sentinel that forgets for whom it has voted
    # may vote twice, and then there are two masters. Allowed: EmptyDir, HostPath, StorageClass.
    mode: StorageClass
    # Size of each volume, which can only grow, where the storage class lets it; with `EmptyDir` the most that
    # a pod may store before it is evicted. Not used with `HostPath`. Allowed: a whole number with Mi, Gi or
    # Ti, such as 512Mi.
    size: "64Mi"
    # Storage class. Empty: the cluster's default one. Allowed: a name in lower-case letters, digits, dashes
    # and dots, or empty.
    className: ""
    # Who may mount the volume. Allowed: ReadWriteOnce, ReadWriteOncePod, ReadWriteMany.
    accessMode: ReadWriteOnce
    # Directory of the node, for `HostPath`. Each pod gets a directory `NAMESPACE/POD` in it. Allowed: an
    # absolute path, or empty.
    hostPath: ""
    # What happens to the volumes of Sentinels that leave. Allowed: Retain, Delete.
    onScaleIn: Retain
    # What happens to the volumes when the release is uninstalled. Allowed: Retain, Delete.
    onUninstall: Retain
  # The usual places to extend the pods.
  pod:
    # Labels that the pods get in addition.
    labels: {}
    # Annotations of the pods.
    annotations: {}
    # Labels that a node must have.
    nodeSelector: {}
    # Taints of nodes that the pods tolerate, as in a Kubernetes pod.
    tolerations: []
    # How strictly Sentinels keep to different nodes. Most of them on one node are gone with it, and then
    # nobody replaces a master. Allowed: Soft, Hard, None.
    antiAffinity: Soft
    # Affinity as in a Kubernetes pod. It takes the place of the one that `antiAffinity` makes.
    affinity: {}
    # How evenly Sentinels are spread over parts of the cluster, such as zones.
    topologySpread: []
    # Priority class. Empty: the cluster's default one. Allowed: a name in lower-case letters, digits, dashes
    # and dots, or empty.
    priorityClassName: ""

# A server: its container and its pod.
server:
  # Image of the server.
  image:
    # Repository. A first part with a dot or a port, or `localhost`, is a registry; else `imageRegistry` goes
    # before it. Empty: that of the official image, `library/redis` or `valkey/valkey`. Allowed: a repository
    # such as registry.example:5000/library/redis, or empty.
    repository: ""
    # Tag, with a digest after it if wanted. Empty: that of `version`. Another one must be of the same minor
    # version. Allowed: a tag, or a tag and @sha256: with 64 digits, or empty.
    tag: ""
    # When the kubelet pulls the image. Allowed: Always, IfNotPresent, Never.
    pullPolicy: IfNotPresent
  # CPU and memory of the server.
  resources:
    # What the container asks for at least.
    requests:
      # CPU that is kept free for the container: cores (`2`) or thousandths (`500m`). Empty: none. Allowed:
      # cores such as 2, thousandths such as 500m, or empty.
      cpu: "100m"
      # Memory that is kept free for the container. Allowed: a whole number with Mi, Gi or Ti, such as 512Mi.
      memory: "512Mi"
    # What the container may use at most.
    limits:
      # CPU that the container may use at most: cores (`2`) or thousandths (`500m`). Empty: no limit. Allowed:
      # cores such as 2, thousandths such as 500m, or empty.
      cpu: ""
      # Memory that each server may use at most. How much of it is for data follows from it. Allowed: a whole
      # number with Mi, Gi or Ti, such as 512Mi.
      memory: "1Gi"
  # The usual places to extend the pod.
  pod:
    # Labels that the pod gets in addition.
    labels: {}
    # Annotations of the pod.
    annotations: {}
    # Environment variables of the server's container.
    env: []
    # Volumes in addition, as in a Kubernetes pod.
    volumes: []
    # Mounts of those volumes in the server's container, as in a Kubernetes container.
    volumeMounts: []
    # Labels that the node must have.
    nodeSelector: {}
    # Taints of nodes that the pod tolerates, as in a Kubernetes pod.
    tolerations: []
    # Affinity as in a Kubernetes pod. It takes the place of the one that `servers.antiAffinity` makes.
    affinity: {}
    # Priority class. Empty: the cluster's default one. Allowed: a name in lower-case letters, digits, dashes
    # and dots, or empty.
    priorityClassName: ""
    # How long the server may take to stop, in which it writes its data. 0: a minute, and a second for each 32
    # MB of the memory limit. Unit: s. Allowed: 0 to 86400.
    terminationGracePeriodSeconds: 0
    # How long the server may take until it answers. It answers while it loads its data, so that this is the
    # time for a repair and for a change of how data are kept, which go before. Unit: s. Allowed: 60 to 86400.
    startupSeconds: 300

# How much of a server's memory is for data, and what happens when that is full.
memory:
  # Percent of the memory limit that are for data (`maxmemory`). 0: 75 where nothing is kept, else 60, because
  # what changes while data are written to the disk is there twice. Unit: %. Allowed: 0 to 90.
  percent: 0
  # What happens when the memory for data is full (`maxmemory-policy`). Allowed: noeviction, allkeys-lru,
  # allkeys-lfu, allkeys-random, volatile-lru, volatile-lfu, volatile-random, volatile-ttl.
  policy: noeviction

# Whether and how the data outlive a restart.
persistence:
  # What a server keeps on its disk. A change carries the data over at the restart. With `None`, all data are
  # gone when all servers restart at once; a server that restarts alone never becomes the master while another
  # one has data. Allowed: None, Snapshots, AppendOnly, Both.
  mode: AppendOnly
  # When snapshots are due (`save`): as soon as one of these holds.
  savePoints: [{seconds: 3600, changes: 1}, {seconds: 300, changes: 100}, {seconds: 60, changes: 10000}]
  # When what stands in the append-only file is brought to the disk (`appendfsync`). Allowed: Always,
  # EverySecond, Never.
  flush: EverySecond
  # By how much the append-only file may grow before it is written anew (`auto-aof-rewrite-percentage`). 0: it
  # is never. Unit: %. Allowed: 0 to 10000.
  rewritePercent: 100
  # The size below which the append-only file is not written anew (`auto-aof-rewrite-min-size`). Unit: MB.
  # Allowed: 1 to 1048576.
  rewriteLeastMegabytes: 64
  # Where the data lie.
  storage:
    # Where the data lie: in a volume of a storage class (NFS is one too), in a directory of the node, or in a
    # directory that goes with the pod. Allowed: EmptyDir, HostPath, StorageClass.
    mode: StorageClass
    # Size of each volume, which can only grow, where the storage class lets it; with `EmptyDir` the most that
    # a pod may store before it is evicted. Not used with `HostPath`. Allowed: a whole number with Mi, Gi or
    # Ti, such as 512Mi.
    size: "8Gi"
    # Storage class. Empty: the cluster's default one. Allowed: a name in lower-case letters, digits, dashes
    # and dots, or empty.
    className: ""
    # Who may mount the volume. Allowed: ReadWriteOnce, ReadWriteOncePod, ReadWriteMany.
    accessMode: ReadWriteOnce
    # Directory of the node, for `HostPath`. Each pod gets a directory `NAMESPACE/POD` in it. Allowed: an
    # absolute path, or empty.
    hostPath: ""
    # What happens to the volumes of servers that leave. Allowed: Retain, Delete.
    onScaleIn: Retain
    # What happens to the volumes when the release is uninstalled. Allowed: Retain, Delete.
    onUninstall: Retain

# What people change in the servers' configuration.
tuning:
  # How long a client may say nothing before its connection is closed (`timeout`). 0: for ever. Unit: s.
  # Allowed: 0 to 604800.
  timeoutSeconds: 0
  # How often a silent connection is looked at, so that one whose other end is gone is closed
  # (`tcp-keepalive`). 0: never. Unit: s. Allowed: 0 to 86400.
  tcpKeepaliveSeconds: 300
  # The most connections of clients (`maxclients`). The node's limit of open files may allow fewer. Allowed:
  # 10 to 1000000.
  maxClients: 10000
  # How many databases there are (`databases`). Allowed: 1 to 16384.
  databases: 16
  # How many threads read from and write to clients (`io-threads`). Since version 6.0. More than the CPU limit
  # are of no use. Allowed: 1 to 64.
  threads: 1
  # Commands that take longer than this are written down (`slowlog-log-slower-than`). 0: all of them; -1:
  # none. Unit: µs. Allowed: -1 to 60000000.
  slowMicroseconds: 10000
  # How many slow commands are remembered (`slowlog-max-len`). Allowed: 0 to 100000.
  slowRemembered: 128
  # What takes longer than this inside the server is remembered for `LATENCY` (`latency-monitor-threshold`).
  # 0: nothing. Unit: ms. Allowed: 0 to 60000.
  latencyMilliseconds: 0
  # Which events about keys clients can subscribe to (`notify-keyspace-events`), such as `Ex` for keys that
  # expire. Empty: none. Allowed: some of the letters K, E, g, $, l, s, h, z, x, e, t and A.
  keyspaceEvents: ""
  # Whether the memory of keys that go is freed in the background (`lazyfree-*`), so that large ones keep no
  # client waiting. Allowed: true, false.
  lazyFreeing: true
  # Whether the server moves data together while it serves, so that memory which is free in many small parts
  # is of use (`activedefrag`). It needs an image whose server has jemalloc, as the official ones have.
  # Allowed: true, false.
  activeDefragmentation: false
  # The most fields of a hash that is kept in the compact form (`hash-max-ziplist-entries`). Allowed: 0 to
  # 1000000.
  compactHashFields: 512
  # The longest field or value of such a hash (`hash-max-ziplist-value`). Unit: B. Allowed: 0 to 1000000.
  compactHashBytes: 64
  # The most members of a sorted set that is kept in the compact form (`zset-max-ziplist-entries`). Allowed: 0
  # to 1000000.
  compactSortedSetMembers: 128
  # The longest member of such a sorted set (`zset-max-ziplist-value`). Unit: B. Allowed: 0 to 1000000.
  compactSortedSetBytes: 64
  # Keys of the server's configuration file in addition, such as `maxmemory-samples: 10`; `true` and `false`
  # become `yes` and `no`. Keys that the chart sets itself are refused. What a running server takes, such as
  # `lfu-decay-time`, restarts nothing.
  configuration: {}

# The password that clients show.
authentication:
  # Where the password comes from. Allowed: Generated, Secret, None.
  source: Generated
  # Name of the Secret with the password. Allowed: a name in lower-case letters, digits, dashes and dots, or
  # empty.
  secretName: ""
  # The key of the Secret with the password: one line of at least one character. What stands under the same
  # key with `previous-` before it is taken too, since version 6.2. Allowed: letters, digits, dashes,
  # underscores and dots.
  secretKey: password

# How servers and clients keep what they say to themselves. Since version 6.0.
tls:
  # Name of the Secret with the keys `tls.crt` and `tls.key`, which servers present at port 6380 and Sentinels
  # at port 26380, and `ca.crt`, the authorities that are trusted. Since version 6.0. Servers and Sentinels
  # speak TLS to each other then, and Sentinels tell clients the port of TLS. Empty: nobody speaks TLS. It is
  # chosen at the installation. Allowed: a name in lower-case letters, digits, dashes and dots, or empty.
  secretName: ""
  # Whether plain text is refused: port 6379 is closed then. To turn it on where clients go on, set the Secret
  # first, and let clients use port 6380. Allowed: true, false.
  enforced: false

# Who may connect to the servers.
networkPolicy:
  # Whether the chart makes network policies. With them nothing outside the cluster's pods connects to
  # servers, Sentinels and HAProxy, unless they are reached from outside. Allowed: true, false.
  enabled: true
  # Pods that may connect, by labels of their namespaces and by their own. Empty: all pods of the cluster.
  clients: []

# How clients outside that ask Sentinels reach them and the servers.
outside:
  # From where each pod is reached. Sentinels tell everybody the same names, before 6.2 addresses: outside,
  # your DNS must lead these to the load balancers, or clients must map them to the node ports. For clients
  # that can do neither there is `haproxy`. Allowed: ClusterIP, NodePort, LoadBalancer.
  type: ClusterIP
  # The node port of the first server; the others follow it. Those of Sentinels begin 10 above it. Allowed:
  # 30000 to 32748.
  firstNodePort: 30000
  # The class of the load balancers. Empty: the cluster's own. It cannot be changed as long as there are any.
  # Allowed: a name, after a domain and a slash if wanted, or empty.
  loadBalancerClass: ""
  # From where the load balancers let clients in, such as `192.0.2.0/24`. Empty: from everywhere.
  sourceRanges: []
  # Whether each of these Services tells `ExternalDNS`, by its annotation, the name that Sentinels tell since
  # 6.2. Allowed: true, false.
  externalDns: false
  # Annotations of these Services, by which load balancers are set up.
  annotations: {}

# One address for clients that ask no Sentinels, also from outside.
haproxy:
  # Whether the release has it. Clients that do not use it go on as before. Allowed: true, false.
  enabled: false
  # How many of it there are. Allowed: 1 to 32.
  replicas: 2
  # How many connections each of them passes on at most; further ones wait. Allowed: 10 to 1000000.
  maxConnections: 4000
  # How clients reach it.
  service:
    # From where clients reach HAProxy. Clients inside the cluster use the same name whatever it is. Allowed:
    # ClusterIP, NodePort, LoadBalancer.
    type: ClusterIP
    # The port of every node that leads to the master, from 30000 to 32767. 0: the cluster chooses one. Not
    # used where TLS is enforced. Allowed: 0 to 32767.
    nodePort: 0
    # The same for TLS, where there is a certificate. Allowed: 0 to 32767.
    tlsNodePort: 0
    # The port of every node that leads to replicas, in the same way. Allowed: 0 to 32767.
    readNodePort: 0
    # The same for TLS. Allowed: 0 to 32767.
    readTlsNodePort: 0
    # The class of the load balancer. Empty: the cluster's own. It cannot be changed as long as the Service is
    # balanced. Allowed: a name, after a domain and a slash if wanted, or empty.
    loadBalancerClass: ""
    # From where the load balancer lets clients in, such as `192.0.2.0/24`. Empty: from everywhere.
    sourceRanges: []
    # Annotations of the Service, by which load balancers are set up.
    annotations: {}
  # Its image.
  image:
    # Repository. A first part with a dot or a port, or `localhost`, is a registry; else `imageRegistry` goes
    # before it. Allowed: a repository such as registry.example:5000/apache/rocketmq.
    repository: library/haproxy
    # Tag, with a digest after it if wanted (`3.0-alpine@sha256:…`). Allowed: a tag, or a tag and @sha256:
    # with 64 digits.
    tag: "3.0-alpine"
    # When the kubelet pulls the image. Allowed: Always, IfNotPresent, Never.
    pullPolicy: IfNotPresent
  # CPU and memory of each of them.
  resources:
    # What the container asks for at least.
    requests:
      # CPU that is kept free for the container: cores (`2`) or thousandths (`500m`). Empty: none. Allowed:
      # cores such as 2, thousandths such as 500m, or empty.
      cpu: "50m"
      # Memory that is kept free for the container. Allowed: a whole number with Mi, Gi or Ti, such as 512Mi.
      memory: "64Mi"
    # What the container may use at most.
    limits:
      # CPU that the container may use at most: cores (`2`) or thousandths (`500m`). Empty: no limit. Allowed:
      # cores such as 2, thousandths such as 500m, or empty.
      cpu: ""
      # Memory that the container may use at most. Allowed: a whole number with Mi, Gi or Ti, such as 512Mi.
      memory: "256Mi"
  # The usual places to extend its pods.
  pod:
    # Labels that the pods get in addition.
    labels: {}
    # Annotations of the pods.
    annotations: {}
    # Labels that a node must have.
    nodeSelector: {}
    # Taints of nodes that the pods tolerate, as in a Kubernetes pod.
    tolerations: []
    # How strictly pods of HAProxy keep to different nodes. Allowed: Soft, Hard, None.
    antiAffinity: Soft
    # Affinity as in a Kubernetes pod. It takes the place of the one that `antiAffinity` makes.
    affinity: {}
    # How evenly pods of HAProxy are spread over parts of the cluster, such as zones.
    topologySpread: []
    # Priority class. Empty: the cluster's default one. Allowed: a name in lower-case letters, digits, dashes
    # and dots, or empty.
    priorityClassName: ""

# What Prometheus is told of the servers.
metrics:
  # Whether an exporter runs beside the server and serves metrics in the format of Prometheus, at port 9121.
  # Allowed: true, false.
  enabled: false
  # Image of the exporter.
  image:
    # Repository. A first part with a dot or a port, or `localhost`, is a registry; else `imageRegistry` goes
    # before it. Allowed: a repository such as registry.example:5000/apache/rocketmq.
    repository: oliver006/redis_exporter
    # Tag, with a digest after it if wanted (`v1.67.0@sha256:…`). Allowed: a tag, or a tag and @sha256: with
    # 64 digits.
    tag: v1.67.0
    # When the kubelet pulls the image. Allowed: Always, IfNotPresent, Never.
    pullPolicy: IfNotPresent
  # CPU and memory of the exporter.
  resources:
    # What the container asks for at least.
    requests:
      # CPU that is kept free for the container: cores (`2`) or thousandths (`500m`). Empty: none. Allowed:
      # cores such as 2, thousandths such as 500m, or empty.
      cpu: "10m"
      # Memory that is kept free for the container. Allowed: a whole number with Mi, Gi or Ti, such as 512Mi.
      memory: "32Mi"
    # What the container may use at most.
    limits:
      # CPU that the container may use at most: cores (`2`) or thousandths (`500m`). Empty: no limit. Allowed:
      # cores such as 2, thousandths such as 500m, or empty.
      cpu: ""
      # Memory that the container may use at most. Allowed: a whole number with Mi, Gi or Ti, such as 512Mi.
      memory: "128Mi"
  # How an operator of Prometheus finds the metrics.
  serviceMonitor:
    # Whether the chart makes a `ServiceMonitor`, which the cluster has to know. Without one, annotations of
    # the pods say where the metrics are. Allowed: true, false.
    enabled: false
    # How often the metrics are asked for. Unit: s. Allowed: 5 to 3600.
    intervalSeconds: 30
    # Labels by which the operator of Prometheus chooses what it looks at.
    labels: {}

# The program that carries out operations before and after an upgrade.
hook:
  # Image of the hook program.
  image:
    # Repository. A first part with a dot or a port, or `localhost`, is a registry; else `imageRegistry` goes
    # before it. Allowed: a repository such as registry.example:5000/apache/rocketmq.
    repository: midships/hook
    # Tag, with a digest after it if wanted (`5.4.0@sha256:…`). Allowed: a tag, or a tag and @sha256: with
    # 64 digits.
    tag: "0.1.0"
    # When the kubelet pulls the image. Allowed: Always, IfNotPresent, Never.
    pullPolicy: IfNotPresent
  # CPU and memory of the hook program.
  resources:
    # What the container asks for at least.
    requests:
      # CPU that is kept free for the container: cores (`2`) or thousandths (`500m`). Empty: none. Allowed:
      # cores such as 2, thousandths such as 500m, or empty.
      cpu: "20m"
      # Memory that is kept free for the container. Allowed: a whole number with Mi, Gi or Ti, such as 512Mi.
      memory: "32Mi"
    # What the container may use at most.
    limits:
      # CPU that the container may use at most: cores (`2`) or thousandths (`500m`). Empty: no limit. Allowed:
      # cores such as 2, thousandths such as 500m, or empty.
      cpu: ""
      # Memory that the container may use at most. Allowed: a whole number with Mi, Gi or Ti, such as 512Mi.
      memory: "128Mi"
  # How long a hook Job may run, over all its attempts. It goes on when Helm's own timeout is over. 0: an
  # hour, or ten minutes more than the longest estimate that the release's notes print, whichever is longer.
  # Unit: s. Allowed: 0 to 604800.
  deadlineSeconds: 0
  # Labels that the hook pods get in addition.
  labels: {}
  # Annotations of the hook pods, such as those that keep a sidecar away.
  annotations: {}
  # Labels that a node must have for the hook pods.
  nodeSelector: {}
  # Taints of nodes that the hook pods tolerate, as in a Kubernetes pod.
  tolerations: []
