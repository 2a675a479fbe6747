# The values of the chart redis-cluster, with their defaults. Generated from the model.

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

# How many servers there are, how they share the keys, and where they may be.
shards:
  # How many shards there are: masters that share the keys. With fewer, those with the highest numbers give
  # their slots away and leave. Allowed: 3 to 64.
  count: 3
  # How many replicas each shard's master has. Without one, the keys of a shard cannot be reached while its
  # server restarts, and go with its volume. Allowed: 0 to 4.
  replicasPerShard: 1
  # How long a server may be silent until the others take it for gone, and a replica takes over from a master
  # (`cluster-node-timeout`). A server that is busy for longer with one command is taken for gone too. Unit:
  # ms. Allowed: 1000 to 300000.
  nodeTimeoutMilliseconds: 15000
  # Whether all shards refuse commands while the keys of one cannot be reached
  # (`cluster-require-full-coverage`). Otherwise only commands with keys of that one fail. Allowed: true,
  # false.
  requireFullCoverage: false
  # How strictly the pods of a shard keep to different nodes. `Hard` holds within a shard, so that a shard
  # never loses two servers with one node; where there are fewer nodes than servers of a shard, that is
  # refused. Allowed: Soft, Hard, None.
  antiAffinity: Soft
  # How evenly the pods of each shard are spread over parts of the cluster, such as zones.
  topologySpread: []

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
    # Affinity as in a Kubernetes pod. It takes the place of the one that `shards.antiAffinity` makes.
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
  # What a server keeps on its disk beside the file by which it knows the others. A change carries the data
  # over at the restart. With `None`, a master that is back before a replica has taken over is empty, and its
  # replicas become so too: all keys of the shard are gone. Allowed: None, Snapshots, AppendOnly, Both.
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
    # Where the data lie. `EmptyDir` is refused: who a server is and which others it knows must outlive its
    # pod, also where no data are kept. Allowed: EmptyDir, HostPath, StorageClass.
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
    # What happens to the volumes of shards and replicas that leave. A rule keeps it and `onUninstall` alike.
    # Allowed: Retain, Delete.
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
  # How many databases there are (`databases`): 1, since a cluster has one. Allowed: 1 to 16384.
  databases: 1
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
  # key with `previous-` before it is taken too, since version 6.0. Allowed: letters, digits, dashes,
  # underscores and dots.
  secretKey: password

# How servers and clients keep what they say to themselves. Since version 6.0.
tls:
  # Name of the Secret with the keys `tls.crt` and `tls.key`, which servers present to clients at port 6380
  # and to each other, and `ca.crt`, the authorities that are trusted. The certificate must be good for
  # clients too. Since version 6.0, and there before 7.0 clients that speak plain text are sent to port 6380
  # too. Empty: servers speak no TLS. Servers with and without it do not understand each other, so that it is
  # chosen at the installation. Allowed: a name in lower-case letters, digits, dashes and dots, or empty.
  secretName: ""
  # Whether plain text is refused: port 6379 is closed then. To turn it on where clients go on, set the Secret
  # first, and let clients use port 6380. Allowed: true, false.
  enforced: false

# Who may connect to the servers.
networkPolicy:
  # Whether the chart makes network policies. With them nothing outside the cluster's pods connects, and only
  # servers of the release reach the port at which they speak to each other, unless servers are reached from
  # outside. Allowed: true, false.
  enabled: true
  # Pods that may connect, by labels of their namespaces and by their own. Empty: all pods of the cluster.
  clients: []

# How clients outside the pods' network reach each server.
outside:
  # Whether each server has an address of the cluster's load balancer. Clients are sent to servers by names
  # then, which your DNS must lead to these addresses outside. Since version 7.0. Allowed: true, false.
  loadBalancers: false
  # The class of the load balancers. Empty: the cluster's own. It cannot be changed as long as there are any.
  # Allowed: a name, after a domain and a slash if wanted, or empty.
  loadBalancerClass: ""
  # From where the load balancers let clients in, such as `192.0.2.0/24`. Empty: from everywhere.
  sourceRanges: []
  # Whether each of these Services tells `ExternalDNS`, by its annotation, the name that clients are given.
  # Allowed: true, false.
  externalDns: false
  # Whether each server has ports of every node, which it announces with the address of its own. Servers reach
  # each other there too. Before version 7.0 it cannot be taken away from a release that has it. Allowed:
  # true, false.
  nodePorts: false
  # The node port for clients of the first server. Each shard has five ports, whatever its replicas are: one
  # for each server, in the order of shards and pods. Not used where TLS is enforced. Allowed: 30000 to 32767.
  firstNodePort: 30000
  # The same for clients that speak TLS, where there is a certificate. Allowed: 30000 to 32767.
  firstTlsNodePort: 30400
  # The same for the other servers. Nobody else has any business there: without TLS, what is said there is
  # believed without a password. Allowed: 30000 to 32767.
  firstBusNodePort: 30800
  # Annotations of these Services, by which load balancers are set up.
  annotations: {}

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
