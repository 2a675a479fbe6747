# The questions that Rancher asks about the values. Generated from the model.
questions:
  - variable: version
    label: "Version"
    description: "The product and its version. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "General"
    type: "enum"
    options: ["Redis 5.0.6", "Redis 6.0", "Redis 6.2", "Redis 7.0", "Redis 8.0", "Valkey 8.1", "Valkey 9.1"]
  - variable: imageRegistry
    label: "Image registry"
    description: "Registry that goes before each image's repository. Empty: the repositories stand as they are. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "General"
    type: "string"
    max_length: 255
  - variable: imagePullSecrets
    label: "Pull secrets"
    description: "Names of the Secrets with which images are pulled. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "General – Advanced"
    type: "array[string]"
  - variable: commonLabels
    label: "Labels of objects"
    description: "Labels that all objects get in addition, but not pods and volumes. A change takes effect with the upgrade and restarts nothing."
    group: "General – Advanced"
    type: "map[string]"
  - variable: commonAnnotations
    label: "Annotations of objects"
    description: "Annotations of all objects, but not of pods and volumes. A change takes effect with the upgrade and restarts nothing."
    group: "General – Advanced"
    type: "map[string]"
  - variable: clusterDomain
    label: "Cluster domain"
    description: "The domain of the cluster's DNS names. Cannot be changed after the installation."
    group: "General – Expert"
    type: "string"
    max_length: 60
  - variable: shards.count
    label: "Shards"
    description: "How many shards there are: masters that share the keys. With fewer, those with the highest numbers give their slots away and leave. A change runs an operation while clients go on: rebalance_slots gives new shards their share of the slots, drain_shards takes the slots of shards that leave to the others."
    group: "Shards"
    type: "int"
    min: 3
    max: 64
  - variable: shards.replicasPerShard
    label: "Replicas per shard"
    description: "How many replicas each shard's master has. Without one, the keys of a shard cannot be reached while its server restarts, and go with its volume. A change runs the operation change_replicas, while clients go on."
    group: "Shards"
    type: "int"
    min: 0
    max: 4
  - variable: shards.antiAffinity
    label: "Anti-affinity"
    description: "How strictly the pods of a shard keep to different nodes. `Hard` holds within a shard, so that a shard never loses two servers with one node; where there are fewer nodes than servers of a shard, that is refused. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Shards"
    type: "enum"
    options: ["Soft", "Hard", "None"]
  - variable: shards.nodeTimeoutMilliseconds
    label: "Time until a takeover (ms)"
    description: "How long a server may be silent until the others take it for gone, and a replica takes over from a master (`cluster-node-timeout`). A server that is busy for longer with one command is taken for gone too. A change takes effect with the upgrade and restarts nothing."
    group: "Shards – Advanced"
    type: "int"
    min: 1000
    max: 300000
  - variable: shards.requireFullCoverage
    label: "All or nothing"
    description: "Whether all shards refuse commands while the keys of one cannot be reached (`cluster-require-full-coverage`). Otherwise only commands with keys of that one fail. A change takes effect with the upgrade and restarts nothing."
    group: "Shards – Advanced"
    type: "boolean"
  - variable: server.resources.requests.cpu
    label: "Resources: Requests: CPU request"
    description: "CPU that is kept free for the container: cores (`2`) or thousandths (`500m`). Empty: none. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Server"
    type: "string"
  - variable: server.resources.requests.memory
    label: "Resources: Requests: Memory request"
    description: "Memory that is kept free for the container. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Server"
    type: "string"
  - variable: server.resources.limits.cpu
    label: "Resources: Limits: CPU limit"
    description: "CPU that the container may use at most: cores (`2`) or thousandths (`500m`). Empty: no limit. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Server"
    type: "string"
  - variable: server.resources.limits.memory
    label: "Resources: Limits: Memory limit"
    description: "Memory that each server may use at most. How much of it is for data follows from it. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Server"
    type: "string"
  - variable: server.image.repository
    label: "Image: Repository"
    description: "Repository. A first part with a dot or a port, or `localhost`, is a registry; else `imageRegistry` goes before it. Empty: that of the official image, `library/redis` or `valkey/valkey`. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Server – Advanced"
    type: "string"
    max_length: 255
  - variable: server.image.tag
    label: "Image: Tag"
    description: "Tag, with a digest after it if wanted. Empty: that of `version`. Another one must be of the same minor version. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Server – Advanced"
    type: "string"
  - variable: server.pod.labels
    label: "Pod: Labels"
    description: "Labels that the pod gets in addition. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Server – Advanced"
    type: "map[string]"
  - variable: server.pod.annotations
    label: "Pod: Annotations"
    description: "Annotations of the pod. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Server – Advanced"
    type: "map[string]"
  - variable: server.pod.nodeSelector
    label: "Pod: Node selector"
    description: "Labels that the node must have. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Server – Advanced"
    type: "map[string]"
  - variable: server.pod.priorityClassName
    label: "Pod: Priority class"
    description: "Priority class. Empty: the cluster's default one. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Server – Advanced"
    type: "string"
    max_length: 253
  - variable: server.image.pullPolicy
    label: "Image: Pull policy"
    description: "When the kubelet pulls the image. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Server – Expert"
    type: "enum"
    options: ["Always", "IfNotPresent", "Never"]
  - variable: server.pod.terminationGracePeriodSeconds
    label: "Pod: Grace period (s)"
    description: "How long the server may take to stop, in which it writes its data. 0: a minute, and a second for each 32 MB of the memory limit. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Server – Expert"
    type: "int"
    min: 0
    max: 86400
  - variable: server.pod.startupSeconds
    label: "Pod: Time to start (s)"
    description: "How long the server may take until it answers. It answers while it loads its data, so that this is the time for a repair and for a change of how data are kept, which go before. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Server – Expert"
    type: "int"
    min: 60
    max: 86400
  - variable: memory.policy
    label: "When it is full"
    description: "What happens when the memory for data is full (`maxmemory-policy`). A change takes effect with the upgrade and restarts nothing."
    group: "Memory"
    type: "enum"
    options: ["noeviction", "allkeys-lru", "allkeys-lfu", "allkeys-random", "volatile-lru", "volatile-lfu", "volatile-random", "volatile-ttl"]
  - variable: memory.percent
    label: "Share for data (%)"
    description: "Percent of the memory limit that are for data (`maxmemory`). 0: 75 where nothing is kept, else 60, because what changes while data are written to the disk is there twice. A change takes effect with the upgrade and restarts nothing."
    group: "Memory – Advanced"
    type: "int"
    min: 0
    max: 90
  - variable: persistence.mode
    label: "Kept"
    description: "What a server keeps on its disk beside the file by which it knows the others. A change carries the data over at the restart. With `None`, a master that is back before a replica has taken over is empty, and its replicas become so too: all keys of the shard are gone. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Persistence"
    type: "enum"
    options: ["None", "Snapshots", "AppendOnly", "Both"]
  - variable: persistence.flush
    label: "Flush"
    description: "When what stands in the append-only file is brought to the disk (`appendfsync`). A change takes effect with the upgrade and restarts nothing."
    group: "Persistence"
    type: "enum"
    options: ["Always", "EverySecond", "Never"]
    if: "(persistence.mode == \"AppendOnly\" || persistence.mode == \"Both\")"
  - variable: persistence.storage.mode
    label: "Storage: Mode"
    description: "Where the data lie. `EmptyDir` is refused: who a server is and which others it knows must outlive its pod, also where no data are kept. Cannot be changed after the installation."
    group: "Persistence"
    type: "enum"
    options: ["EmptyDir", "HostPath", "StorageClass"]
  - variable: persistence.storage.size
    label: "Storage: Size"
    description: "Size of each volume, which can only grow, where the storage class lets it; with `EmptyDir` the most that a pod may store before it is evicted. Not used with `HostPath`. A change runs the operation grow_volumes: volumes grow while their pods go on. They never become smaller. While persistence.storage.mode == EmptyDir: A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Persistence"
    type: "string"
    if: "(persistence.storage.mode == \"EmptyDir\" || persistence.storage.mode == \"StorageClass\")"
  - variable: persistence.storage.className
    label: "Storage: Storage class"
    description: "Storage class. Empty: the cluster's default one. Cannot be changed after the installation."
    group: "Persistence"
    type: "storageclass"
    show_if: "persistence.storage.mode=StorageClass"
  - variable: persistence.storage.onScaleIn
    label: "Storage: Volumes on scale-in"
    description: "What happens to the volumes of shards and replicas that leave. A rule keeps it and `onUninstall` alike. A change takes effect with the upgrade and restarts nothing."
    group: "Persistence – Advanced"
    type: "enum"
    options: ["Retain", "Delete"]
    show_if: "persistence.storage.mode=StorageClass"
  - variable: persistence.storage.onUninstall
    label: "Storage: Volumes on uninstall"
    description: "What happens to the volumes when the release is uninstalled. A change takes effect with the upgrade and restarts nothing."
    group: "Persistence – Advanced"
    type: "enum"
    options: ["Retain", "Delete"]
    show_if: "persistence.storage.mode=StorageClass"
  - variable: persistence.rewritePercent
    label: "Growth before a rewrite (%)"
    description: "By how much the append-only file may grow before it is written anew (`auto-aof-rewrite-percentage`). 0: it is never. A change takes effect with the upgrade and restarts nothing."
    group: "Persistence – Expert"
    type: "int"
    min: 0
    max: 10000
    if: "(persistence.mode == \"AppendOnly\" || persistence.mode == \"Both\")"
  - variable: persistence.rewriteLeastMegabytes
    label: "Least size of a rewrite (MB)"
    description: "The size below which the append-only file is not written anew (`auto-aof-rewrite-min-size`). A change takes effect with the upgrade and restarts nothing."
    group: "Persistence – Expert"
    type: "int"
    min: 1
    max: 1048576
    if: "(persistence.mode == \"AppendOnly\" || persistence.mode == \"Both\")"
  - variable: persistence.storage.accessMode
    label: "Storage: Access mode"
    description: "Who may mount the volume. Cannot be changed after the installation."
    group: "Persistence – Expert"
    type: "enum"
    options: ["ReadWriteOnce", "ReadWriteOncePod", "ReadWriteMany"]
    show_if: "persistence.storage.mode=StorageClass"
  - variable: persistence.storage.hostPath
    label: "Storage: Directory of the node"
    description: "Directory of the node, for `HostPath`. Each pod gets a directory `NAMESPACE/POD` in it. Cannot be changed after the installation."
    group: "Persistence – Expert"
    type: "string"
    max_length: 1024
    required: true
    show_if: "persistence.storage.mode=HostPath"
  - variable: tuning.timeoutSeconds
    label: "Idle clients (s)"
    description: "How long a client may say nothing before its connection is closed (`timeout`). 0: for ever. A change takes effect with the upgrade and restarts nothing."
    group: "Tuning – Advanced"
    type: "int"
    min: 0
    max: 604800
  - variable: tuning.maxClients
    label: "Connections"
    description: "The most connections of clients (`maxclients`). The node's limit of open files may allow fewer. A change takes effect with the upgrade and restarts nothing."
    group: "Tuning – Advanced"
    type: "int"
    min: 10
    max: 1000000
  - variable: tuning.databases
    label: "Databases"
    description: "How many databases there are (`databases`): 1, since a cluster has one. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Tuning – Advanced"
    type: "int"
    min: 1
    max: 16384
  - variable: tuning.slowMicroseconds
    label: "Slow commands (µs)"
    description: "Commands that take longer than this are written down (`slowlog-log-slower-than`). 0: all of them; -1: none. A change takes effect with the upgrade and restarts nothing."
    group: "Tuning – Advanced"
    type: "int"
    min: -1
    max: 60000000
  - variable: tuning.slowRemembered
    label: "Slow commands remembered"
    description: "How many slow commands are remembered (`slowlog-max-len`). A change takes effect with the upgrade and restarts nothing."
    group: "Tuning – Advanced"
    type: "int"
    min: 0
    max: 100000
  - variable: tuning.keyspaceEvents
    label: "Events about keys"
    description: "Which events about keys clients can subscribe to (`notify-keyspace-events`), such as `Ex` for keys that expire. Empty: none. A change takes effect with the upgrade and restarts nothing."
    group: "Tuning – Advanced"
    type: "string"
    max_length: 16
  - variable: tuning.lazyFreeing
    label: "Free in the background"
    description: "Whether the memory of keys that go is freed in the background (`lazyfree-*`), so that large ones keep no client waiting. A change takes effect with the upgrade and restarts nothing."
    group: "Tuning – Advanced"
    type: "boolean"
  - variable: tuning.configuration
    label: "Configuration"
    description: "Keys of the server's configuration file in addition, such as `maxmemory-samples: 10`; `true` and `false` become `yes` and `no`. Keys that the chart sets itself are refused. What a running server takes, such as `lfu-decay-time`, restarts nothing. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Tuning – Advanced"
    type: "map[string]"
  - variable: tuning.tcpKeepaliveSeconds
    label: "Keepalive (s)"
    description: "How often a silent connection is looked at, so that one whose other end is gone is closed (`tcp-keepalive`). 0: never. A change takes effect with the upgrade and restarts nothing."
    group: "Tuning – Expert"
    type: "int"
    min: 0
    max: 86400
  - variable: tuning.threads
    label: "Threads"
    description: "How many threads read from and write to clients (`io-threads`). Since version 6.0. More than the CPU limit are of no use. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Tuning – Expert"
    type: "int"
    min: 1
    max: 64
  - variable: tuning.latencyMilliseconds
    label: "Latency monitor (ms)"
    description: "What takes longer than this inside the server is remembered for `LATENCY` (`latency-monitor-threshold`). 0: nothing. A change takes effect with the upgrade and restarts nothing."
    group: "Tuning – Expert"
    type: "int"
    min: 0
    max: 60000
  - variable: tuning.activeDefragmentation
    label: "Defragmentation"
    description: "Whether the server moves data together while it serves, so that memory which is free in many small parts is of use (`activedefrag`). It needs an image whose server has jemalloc, as the official ones have. A change takes effect with the upgrade and restarts nothing."
    group: "Tuning – Expert"
    type: "boolean"
  - variable: tuning.compactHashFields
    label: "Fields of compact hashes"
    description: "The most fields of a hash that is kept in the compact form (`hash-max-ziplist-entries`). A change takes effect with the upgrade and restarts nothing."
    group: "Tuning – Expert"
    type: "int"
    min: 0
    max: 1000000
  - variable: tuning.compactHashBytes
    label: "Values of compact hashes (B)"
    description: "The longest field or value of such a hash (`hash-max-ziplist-value`). A change takes effect with the upgrade and restarts nothing."
    group: "Tuning – Expert"
    type: "int"
    min: 0
    max: 1000000
  - variable: tuning.compactSortedSetMembers
    label: "Members of compact sorted sets"
    description: "The most members of a sorted set that is kept in the compact form (`zset-max-ziplist-entries`). A change takes effect with the upgrade and restarts nothing."
    group: "Tuning – Expert"
    type: "int"
    min: 0
    max: 1000000
  - variable: tuning.compactSortedSetBytes
    label: "Values of compact sorted sets (B)"
    description: "The longest member of such a sorted set (`zset-max-ziplist-value`). A change takes effect with the upgrade and restarts nothing."
    group: "Tuning – Expert"
    type: "int"
    min: 0
    max: 1000000
  - variable: authentication.source
    label: "Password"
    description: "Where the password comes from. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Authentication"
    type: "enum"
    options: ["Generated", "Secret", "None"]
  - variable: authentication.secretName
    label: "Secret"
    description: "Name of the Secret with the password. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Authentication"
    type: "string"
    max_length: 253
    required: true
    show_if: "authentication.source=Secret"
  - variable: authentication.secretKey
    label: "Key of the Secret"
    description: "The key of the Secret with the password: one line of at least one character. What stands under the same key with `previous-` before it is taken too, since version 6.0. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Authentication – Advanced"
    type: "string"
    max_length: 244
    show_if: "authentication.source=Secret"
  - variable: tls.secretName
    label: "Secret"
    description: "Name of the Secret with the keys `tls.crt` and `tls.key`, which servers present to clients at port 6380 and to each other, and `ca.crt`, the authorities that are trusted. The certificate must be good for clients too. Since version 6.0, and there before 7.0 clients that speak plain text are sent to port 6380 too. Empty: servers speak no TLS. Servers with and without it do not understand each other, so that it is chosen at the installation. Cannot be changed after the installation."
    group: "TLS"
    type: "string"
    max_length: 253
  - variable: tls.enforced
    label: "Enforced"
    description: "Whether plain text is refused: port 6379 is closed then. To turn it on where clients go on, set the Secret first, and let clients use port 6380. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "TLS"
    type: "boolean"
  - variable: networkPolicy.enabled
    label: "Network policy"
    description: "Whether the chart makes network policies. With them nothing outside the cluster's pods connects, and only servers of the release reach the port at which they speak to each other, unless servers are reached from outside. A change takes effect with the upgrade and restarts nothing."
    group: "Network policy – Advanced"
    type: "boolean"
  - variable: outside.loadBalancers
    label: "Load balancers"
    description: "Whether each server has an address of the cluster's load balancer. Clients are sent to servers by names then, which your DNS must lead to these addresses outside. Since version 7.0. A change takes effect with the upgrade and restarts nothing."
    group: "Outside"
    type: "boolean"
  - variable: outside.nodePorts
    label: "Node ports"
    description: "Whether each server has ports of every node, which it announces with the address of its own. Servers reach each other there too. Before version 7.0 it cannot be taken away from a release that has it. A change takes effect with the upgrade and restarts nothing. While version in [Redis 5.0.6, Redis 6.0, Redis 6.2]: A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Outside"
    type: "boolean"
  - variable: outside.firstNodePort
    label: "First node port"
    description: "The node port for clients of the first server. Each shard has five ports, whatever its replicas are: one for each server, in the order of shards and pods. Not used where TLS is enforced. A change takes effect with the upgrade and restarts nothing. While version in [Redis 5.0.6, Redis 6.0, Redis 6.2] && outside.nodePorts == true: Cannot be changed after the installation."
    group: "Outside"
    type: "int"
    min: 30000
    max: 32767
    show_if: "outside.nodePorts=true"
  - variable: outside.loadBalancerClass
    label: "Load balancer class"
    description: "The class of the load balancers. Empty: the cluster's own. It cannot be changed as long as there are any. A change takes effect with the upgrade and restarts nothing. While outside.loadBalancers == true: Cannot be changed after the installation."
    group: "Outside – Advanced"
    type: "string"
    max_length: 317
    show_if: "outside.loadBalancers=true"
  - variable: outside.sourceRanges
    label: "Source ranges"
    description: "From where the load balancers let clients in, such as `192.0.2.0/24`. Empty: from everywhere. A change takes effect with the upgrade and restarts nothing."
    group: "Outside – Advanced"
    type: "array[string]"
    show_if: "outside.loadBalancers=true"
  - variable: outside.externalDns
    label: "External DNS"
    description: "Whether each of these Services tells `ExternalDNS`, by its annotation, the name that clients are given. A change takes effect with the upgrade and restarts nothing."
    group: "Outside – Advanced"
    type: "boolean"
    show_if: "outside.loadBalancers=true"
  - variable: outside.firstTlsNodePort
    label: "First node port for TLS"
    description: "The same for clients that speak TLS, where there is a certificate. A change takes effect with the upgrade and restarts nothing. While version in [Redis 5.0.6, Redis 6.0, Redis 6.2] && outside.nodePorts == true: Cannot be changed after the installation."
    group: "Outside – Advanced"
    type: "int"
    min: 30000
    max: 32767
    show_if: "outside.nodePorts=true"
  - variable: outside.firstBusNodePort
    label: "First node port for servers"
    description: "The same for the other servers. Nobody else has any business there: without TLS, what is said there is believed without a password. A change takes effect with the upgrade and restarts nothing. While version in [Redis 5.0.6, Redis 6.0, Redis 6.2] && outside.nodePorts == true: Cannot be changed after the installation."
    group: "Outside – Advanced"
    type: "int"
    min: 30000
    max: 32767
    show_if: "outside.nodePorts=true"
  - variable: outside.annotations
    label: "Annotations"
    description: "Annotations of these Services, by which load balancers are set up. A change takes effect with the upgrade and restarts nothing."
    group: "Outside – Advanced"
    type: "map[string]"
  - variable: metrics.image.tag
    label: "Image: Tag"
    description: "Tag, with a digest after it if wanted (`v1.67.0@sha256:…`). A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Metrics"
    type: "string"
    show_if: "metrics.enabled=true"
  - variable: metrics.resources.requests.cpu
    label: "Resources: Requests: CPU request"
    description: "CPU that is kept free for the container: cores (`2`) or thousandths (`500m`). Empty: none. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Metrics"
    type: "string"
    show_if: "metrics.enabled=true"
  - variable: metrics.resources.requests.memory
    label: "Resources: Requests: Memory request"
    description: "Memory that is kept free for the container. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Metrics"
    type: "string"
    show_if: "metrics.enabled=true"
  - variable: metrics.resources.limits.cpu
    label: "Resources: Limits: CPU limit"
    description: "CPU that the container may use at most: cores (`2`) or thousandths (`500m`). Empty: no limit. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Metrics"
    type: "string"
    show_if: "metrics.enabled=true"
  - variable: metrics.resources.limits.memory
    label: "Resources: Limits: Memory limit"
    description: "Memory that the container may use at most. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Metrics"
    type: "string"
    show_if: "metrics.enabled=true"
  - variable: metrics.enabled
    label: "Metrics"
    description: "Whether an exporter runs beside the server and serves metrics in the format of Prometheus, at port 9121. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Metrics – Advanced"
    type: "boolean"
  - variable: metrics.image.repository
    label: "Image: Repository"
    description: "Repository. A first part with a dot or a port, or `localhost`, is a registry; else `imageRegistry` goes before it. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Metrics – Advanced"
    type: "string"
    max_length: 255
    show_if: "metrics.enabled=true"
  - variable: metrics.serviceMonitor.enabled
    label: "Service monitor: Service monitor"
    description: "Whether the chart makes a `ServiceMonitor`, which the cluster has to know. Without one, annotations of the pods say where the metrics are. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Metrics – Advanced"
    type: "boolean"
    show_if: "metrics.enabled=true"
  - variable: metrics.serviceMonitor.intervalSeconds
    label: "Service monitor: Interval (s)"
    description: "How often the metrics are asked for. A change takes effect with the upgrade and restarts nothing."
    group: "Metrics – Advanced"
    type: "int"
    min: 5
    max: 3600
    show_if: "metrics.enabled=true&&metrics.serviceMonitor.enabled=true"
  - variable: metrics.serviceMonitor.labels
    label: "Service monitor: Labels"
    description: "Labels by which the operator of Prometheus chooses what it looks at. A change takes effect with the upgrade and restarts nothing."
    group: "Metrics – Advanced"
    type: "map[string]"
    show_if: "metrics.enabled=true&&metrics.serviceMonitor.enabled=true"
  - variable: metrics.image.pullPolicy
    label: "Image: Pull policy"
    description: "When the kubelet pulls the image. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Metrics – Expert"
    type: "enum"
    options: ["Always", "IfNotPresent", "Never"]
    show_if: "metrics.enabled=true"
  - variable: hook.image.tag
    label: "Image: Tag"
    description: "Tag, with a digest after it if wanted (`5.4.0@sha256:…`). A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Hook program"
    type: "string"
  - variable: hook.resources.requests.cpu
    label: "Resources: Requests: CPU request"
    description: "CPU that is kept free for the container: cores (`2`) or thousandths (`500m`). Empty: none. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Hook program"
    type: "string"
  - variable: hook.resources.requests.memory
    label: "Resources: Requests: Memory request"
    description: "Memory that is kept free for the container. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Hook program"
    type: "string"
  - variable: hook.resources.limits.cpu
    label: "Resources: Limits: CPU limit"
    description: "CPU that the container may use at most: cores (`2`) or thousandths (`500m`). Empty: no limit. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Hook program"
    type: "string"
  - variable: hook.resources.limits.memory
    label: "Resources: Limits: Memory limit"
    description: "Memory that the container may use at most. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Hook program"
    type: "string"
  - variable: hook.image.repository
    label: "Image: Repository"
    description: "Repository. A first part with a dot or a port, or `localhost`, is a registry; else `imageRegistry` goes before it. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Hook program – Advanced"
    type: "string"
    max_length: 255
  - variable: hook.deadlineSeconds
    label: "Deadline (s)"
    description: "How long a hook Job may run, over all its attempts. It goes on when Helm's own timeout is over. 0: an hour, or ten minutes more than the longest estimate that the release's notes print, whichever is longer. A change takes effect with the upgrade and restarts nothing."
    group: "Hook program – Advanced"
    type: "int"
    min: 0
    max: 604800
  - variable: hook.image.pullPolicy
    label: "Image: Pull policy"
    description: "When the kubelet pulls the image. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Hook program – Expert"
    type: "enum"
    options: ["Always", "IfNotPresent", "Never"]
  - variable: hook.labels
    label: "Labels"
    description: "Labels that the hook pods get in addition. A change takes effect with the upgrade and restarts nothing."
    group: "Hook program – Expert"
    type: "map[string]"
  - variable: hook.annotations
    label: "Annotations"
    description: "Annotations of the hook pods, such as those that keep a sidecar away. A change takes effect with the upgrade and restarts nothing."
    group: "Hook program – Expert"
    type: "map[string]"
  - variable: hook.nodeSelector
    label: "Node selector"
    description: "Labels that a node must have for the hook pods. A change takes effect with the upgrade and restarts nothing."
    group: "Hook program – Expert"
    type: "map[string]"
