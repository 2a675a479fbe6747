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
  - variable: masterName
    label: "Name of the master"
    description: "The name by which clients ask Sentinels for the master. Cannot be changed after the installation."
    group: "General"
    type: "string"
    min_length: 1
    max_length: 63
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
  - variable: servers.replicas
    label: "Replicas"
    description: "How many replicas there are besides the master. With one, writes are refused while it restarts, unless `minReplicas` is 0. A change runs the operation change_replicas, while clients go on."
    group: "Servers"
    type: "int"
    min: 1
    max: 8
  - variable: servers.minReplicas
    label: "Replicas for a write"
    description: "How many replicas must be keeping up with the master, or it refuses writes (`min-replicas-to-write`). With 1 or more, a master that the network has cut off from all replicas takes writes for `minReplicasLagSeconds` at most: these alone can be lost when another one takes its place. With 0 all that it takes until it is reached again is lost. A write is acknowledged before replicas have it in either case, so that a master that dies takes along what was on its way, commonly some milliseconds. A change takes effect with the upgrade and restarts nothing."
    group: "Servers"
    type: "int"
    min: 0
    max: 8
  - variable: servers.antiAffinity
    label: "Anti-affinity"
    description: "How strictly the servers keep to different nodes. With `Hard` a node never has two of them; where there are fewer nodes than servers, that is refused. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Servers"
    type: "enum"
    options: ["Soft", "Hard", "None"]
  - variable: servers.minReplicasLagSeconds
    label: "Greatest lag (s)"
    description: "After how many seconds without a word a replica no longer counts as keeping up (`min-replicas-max-lag`). A change takes effect with the upgrade and restarts nothing."
    group: "Servers – Advanced"
    type: "int"
    min: 2
    max: 3600
  - variable: sentinels.count
    label: "Sentinels"
    description: "How many Sentinels there are: an odd number, since one more than that bears no further loss. A change adds Sentinels, or takes some away, which the others then forget; the master stays."
    group: "Sentinels"
    type: "int"
    min: 3
    max: 9
  - variable: sentinels.resources.requests.cpu
    label: "Resources: Requests: CPU request"
    description: "CPU that is kept free for the container: cores (`2`) or thousandths (`500m`). Empty: none. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Sentinels"
    type: "string"
  - variable: sentinels.resources.requests.memory
    label: "Resources: Requests: Memory request"
    description: "Memory that is kept free for the container. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Sentinels"
    type: "string"
  - variable: sentinels.resources.limits.cpu
    label: "Resources: Limits: CPU limit"
    description: "CPU that the container may use at most: cores (`2`) or thousandths (`500m`). Empty: no limit. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Sentinels"
    type: "string"
  - variable: sentinels.resources.limits.memory
    label: "Resources: Limits: Memory limit"
    description: "Memory that the container may use at most. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Sentinels"
    type: "string"
  - variable: sentinels.storage.mode
    label: "Storage: Mode"
    description: "Where a Sentinel's own file lies. `EmptyDir` is refused: a Sentinel that forgets for whom it has voted may vote twice, and then there are two masters. Cannot be changed after the installation."
    group: "Sentinels"
    type: "enum"
    options: ["EmptyDir", "HostPath", "StorageClass"]
  - variable: sentinels.storage.size
    label: "Storage: Size"
    description: "Size of each volume, which can only grow, where the storage class lets it; with `EmptyDir` the most that a pod may store before it is evicted. Not used with `HostPath`. A change runs the operation grow_volumes: volumes grow while their pods go on. They never become smaller. While sentinels.storage.mode == EmptyDir: A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Sentinels"
    type: "string"
    if: "(sentinels.storage.mode == \"EmptyDir\" || sentinels.storage.mode == \"StorageClass\")"
  - variable: sentinels.storage.className
    label: "Storage: Storage class"
    description: "Storage class. Empty: the cluster's default one. Cannot be changed after the installation."
    group: "Sentinels"
    type: "storageclass"
    show_if: "sentinels.storage.mode=StorageClass"
  - variable: sentinels.pod.antiAffinity
    label: "Pods: Anti-affinity"
    description: "How strictly Sentinels keep to different nodes. Most of them on one node are gone with it, and then nobody replaces a master. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Sentinels"
    type: "enum"
    options: ["Soft", "Hard", "None"]
  - variable: sentinels.quorum
    label: "Quorum"
    description: "How many Sentinels must miss the master before another one is chosen. 0: most of them. Whatever it is, most of them must agree to the choice. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Sentinels – Advanced"
    type: "int"
    min: 0
    max: 9
  - variable: sentinels.downAfterMilliseconds
    label: "Time until it is missed (ms)"
    description: "How long a master may be silent until a Sentinel takes it for gone (`down-after-milliseconds`). A server that is busy for longer with one command is taken for gone too. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Sentinels – Advanced"
    type: "int"
    min: 1000
    max: 300000
  - variable: sentinels.storage.onScaleIn
    label: "Storage: Volumes on scale-in"
    description: "What happens to the volumes of Sentinels that leave. A change takes effect with the upgrade and restarts nothing."
    group: "Sentinels – Advanced"
    type: "enum"
    options: ["Retain", "Delete"]
    show_if: "sentinels.storage.mode=StorageClass"
  - variable: sentinels.storage.onUninstall
    label: "Storage: Volumes on uninstall"
    description: "What happens to the volumes when the release is uninstalled. A change takes effect with the upgrade and restarts nothing."
    group: "Sentinels – Advanced"
    type: "enum"
    options: ["Retain", "Delete"]
    show_if: "sentinels.storage.mode=StorageClass"
  - variable: sentinels.pod.labels
    label: "Pods: Labels"
    description: "Labels that the pods get in addition. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Sentinels – Advanced"
    type: "map[string]"
  - variable: sentinels.pod.annotations
    label: "Pods: Annotations"
    description: "Annotations of the pods. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Sentinels – Advanced"
    type: "map[string]"
  - variable: sentinels.pod.nodeSelector
    label: "Pods: Node selector"
    description: "Labels that a node must have. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Sentinels – Advanced"
    type: "map[string]"
  - variable: sentinels.pod.priorityClassName
    label: "Pods: Priority class"
    description: "Priority class. Empty: the cluster's default one. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Sentinels – Advanced"
    type: "string"
    max_length: 253
  - variable: sentinels.failoverTimeoutMilliseconds
    label: "Time for a failover (ms)"
    description: "How long one attempt to replace a master may take; the next one begins after twice as long (`failover-timeout`). A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Sentinels – Expert"
    type: "int"
    min: 5000
    max: 3600000
  - variable: sentinels.parallelSyncs
    label: "Replicas at a time"
    description: "How many replicas get their data from a new master at a time (`parallel-syncs`). One that does answers with old data, or none, meanwhile. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Sentinels – Expert"
    type: "int"
    min: 1
    max: 8
  - variable: sentinels.storage.accessMode
    label: "Storage: Access mode"
    description: "Who may mount the volume. Cannot be changed after the installation."
    group: "Sentinels – Expert"
    type: "enum"
    options: ["ReadWriteOnce", "ReadWriteOncePod", "ReadWriteMany"]
    show_if: "sentinels.storage.mode=StorageClass"
  - variable: sentinels.storage.hostPath
    label: "Storage: Directory of the node"
    description: "Directory of the node, for `HostPath`. Each pod gets a directory `NAMESPACE/POD` in it. Cannot be changed after the installation."
    group: "Sentinels – Expert"
    type: "string"
    max_length: 1024
    required: true
    show_if: "sentinels.storage.mode=HostPath"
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
    description: "What a server keeps on its disk. A change carries the data over at the restart. With `None`, all data are gone when all servers restart at once; a server that restarts alone never becomes the master while another one has data. A change restarts pods one at a time during the upgrade, while clients go on."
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
    description: "Where the data lie: in a volume of a storage class (NFS is one too), in a directory of the node, or in a directory that goes with the pod. Cannot be changed after the installation."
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
    description: "What happens to the volumes of servers that leave. A change takes effect with the upgrade and restarts nothing."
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
    description: "How many databases there are (`databases`). A change restarts pods one at a time during the upgrade, while clients go on."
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
    description: "The key of the Secret with the password: one line of at least one character. What stands under the same key with `previous-` before it is taken too, since version 6.2. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "Authentication – Advanced"
    type: "string"
    max_length: 244
    show_if: "authentication.source=Secret"
  - variable: tls.secretName
    label: "Secret"
    description: "Name of the Secret with the keys `tls.crt` and `tls.key`, which servers present at port 6380 and Sentinels at port 26380, and `ca.crt`, the authorities that are trusted. Since version 6.0. Servers and Sentinels speak TLS to each other then, and Sentinels tell clients the port of TLS. Empty: nobody speaks TLS. It is chosen at the installation. Cannot be changed after the installation."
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
    description: "Whether the chart makes network policies. With them nothing outside the cluster's pods connects to servers, Sentinels and HAProxy, unless they are reached from outside. A change takes effect with the upgrade and restarts nothing."
    group: "Network policy – Advanced"
    type: "boolean"
  - variable: outside.type
    label: "Reached from"
    description: "From where each pod is reached. Sentinels tell everybody the same names, before 6.2 addresses: outside, your DNS must lead these to the load balancers, or clients must map them to the node ports. For clients that can do neither there is `haproxy`. A change takes effect with the upgrade and restarts nothing."
    group: "From outside – Advanced"
    type: "enum"
    options: ["ClusterIP", "NodePort", "LoadBalancer"]
  - variable: outside.firstNodePort
    label: "First node port"
    description: "The node port of the first server; the others follow it. Those of Sentinels begin 10 above it. A change takes effect with the upgrade and restarts nothing."
    group: "From outside – Advanced"
    type: "int"
    min: 30000
    max: 32748
    show_if: "outside.type=NodePort"
  - variable: outside.loadBalancerClass
    label: "Load balancer class"
    description: "The class of the load balancers. Empty: the cluster's own. It cannot be changed as long as there are any. A change takes effect with the upgrade and restarts nothing. While outside.type == LoadBalancer: Cannot be changed after the installation."
    group: "From outside – Advanced"
    type: "string"
    max_length: 317
    show_if: "outside.type=LoadBalancer"
  - variable: outside.sourceRanges
    label: "Source ranges"
    description: "From where the load balancers let clients in, such as `192.0.2.0/24`. Empty: from everywhere. A change takes effect with the upgrade and restarts nothing."
    group: "From outside – Advanced"
    type: "array[string]"
    show_if: "outside.type=LoadBalancer"
  - variable: outside.externalDns
    label: "External DNS"
    description: "Whether each of these Services tells `ExternalDNS`, by its annotation, the name that Sentinels tell since 6.2. A change takes effect with the upgrade and restarts nothing."
    group: "From outside – Advanced"
    type: "boolean"
    show_if: "outside.type=LoadBalancer"
  - variable: outside.annotations
    label: "Annotations"
    description: "Annotations of these Services, by which load balancers are set up. A change takes effect with the upgrade and restarts nothing."
    group: "From outside – Advanced"
    type: "map[string]"
    if: "(outside.type == \"NodePort\" || outside.type == \"LoadBalancer\")"
  - variable: haproxy.enabled
    label: "HAProxy"
    description: "Whether the release has it. Clients that do not use it go on as before. A change takes effect with the upgrade and restarts nothing."
    group: "HAProxy"
    type: "boolean"
  - variable: haproxy.replicas
    label: "Number"
    description: "How many of it there are. A change takes effect with the upgrade and restarts nothing."
    group: "HAProxy"
    type: "int"
    min: 1
    max: 32
    show_if: "haproxy.enabled=true"
  - variable: haproxy.service.type
    label: "Service: Reached from"
    description: "From where clients reach HAProxy. Clients inside the cluster use the same name whatever it is. A change takes effect with the upgrade and restarts nothing."
    group: "HAProxy"
    type: "enum"
    options: ["ClusterIP", "NodePort", "LoadBalancer"]
    show_if: "haproxy.enabled=true"
  - variable: haproxy.image.tag
    label: "Image: Tag"
    description: "Tag, with a digest after it if wanted (`3.0-alpine@sha256:…`). A change restarts pods one at a time during the upgrade, while clients go on."
    group: "HAProxy"
    type: "string"
    show_if: "haproxy.enabled=true"
  - variable: haproxy.resources.requests.cpu
    label: "Resources: Requests: CPU request"
    description: "CPU that is kept free for the container: cores (`2`) or thousandths (`500m`). Empty: none. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "HAProxy"
    type: "string"
    show_if: "haproxy.enabled=true"
  - variable: haproxy.resources.requests.memory
    label: "Resources: Requests: Memory request"
    description: "Memory that is kept free for the container. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "HAProxy"
    type: "string"
    show_if: "haproxy.enabled=true"
  - variable: haproxy.resources.limits.cpu
    label: "Resources: Limits: CPU limit"
    description: "CPU that the container may use at most: cores (`2`) or thousandths (`500m`). Empty: no limit. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "HAProxy"
    type: "string"
    show_if: "haproxy.enabled=true"
  - variable: haproxy.resources.limits.memory
    label: "Resources: Limits: Memory limit"
    description: "Memory that the container may use at most. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "HAProxy"
    type: "string"
    show_if: "haproxy.enabled=true"
  - variable: haproxy.pod.antiAffinity
    label: "Pods: Anti-affinity"
    description: "How strictly pods of HAProxy keep to different nodes. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "HAProxy"
    type: "enum"
    options: ["Soft", "Hard", "None"]
    show_if: "haproxy.enabled=true"
  - variable: haproxy.maxConnections
    label: "Connections"
    description: "How many connections each of them passes on at most; further ones wait. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "HAProxy – Advanced"
    type: "int"
    min: 10
    max: 1000000
    show_if: "haproxy.enabled=true"
  - variable: haproxy.service.nodePort
    label: "Service: Node port"
    description: "The port of every node that leads to the master, from 30000 to 32767. 0: the cluster chooses one. Not used where TLS is enforced. A change takes effect with the upgrade and restarts nothing."
    group: "HAProxy – Advanced"
    type: "int"
    min: 0
    max: 32767
    show_if: "haproxy.enabled=true&&haproxy.service.type=NodePort"
  - variable: haproxy.service.tlsNodePort
    label: "Service: Node port for TLS"
    description: "The same for TLS, where there is a certificate. A change takes effect with the upgrade and restarts nothing."
    group: "HAProxy – Advanced"
    type: "int"
    min: 0
    max: 32767
    show_if: "haproxy.enabled=true&&haproxy.service.type=NodePort"
  - variable: haproxy.service.readNodePort
    label: "Service: Node port for reads"
    description: "The port of every node that leads to replicas, in the same way. A change takes effect with the upgrade and restarts nothing."
    group: "HAProxy – Advanced"
    type: "int"
    min: 0
    max: 32767
    show_if: "haproxy.enabled=true&&haproxy.service.type=NodePort"
  - variable: haproxy.service.readTlsNodePort
    label: "Service: Node port for reads by TLS"
    description: "The same for TLS. A change takes effect with the upgrade and restarts nothing."
    group: "HAProxy – Advanced"
    type: "int"
    min: 0
    max: 32767
    show_if: "haproxy.enabled=true&&haproxy.service.type=NodePort"
  - variable: haproxy.service.loadBalancerClass
    label: "Service: Load balancer class"
    description: "The class of the load balancer. Empty: the cluster's own. It cannot be changed as long as the Service is balanced. A change takes effect with the upgrade and restarts nothing. While haproxy.service.type == LoadBalancer: Cannot be changed after the installation."
    group: "HAProxy – Advanced"
    type: "string"
    max_length: 317
    show_if: "haproxy.enabled=true&&haproxy.service.type=LoadBalancer"
  - variable: haproxy.service.sourceRanges
    label: "Service: Source ranges"
    description: "From where the load balancer lets clients in, such as `192.0.2.0/24`. Empty: from everywhere. A change takes effect with the upgrade and restarts nothing."
    group: "HAProxy – Advanced"
    type: "array[string]"
    show_if: "haproxy.enabled=true&&haproxy.service.type=LoadBalancer"
  - variable: haproxy.service.annotations
    label: "Service: Annotations"
    description: "Annotations of the Service, by which load balancers are set up. A change takes effect with the upgrade and restarts nothing."
    group: "HAProxy – Advanced"
    type: "map[string]"
    show_if: "haproxy.enabled=true"
  - variable: haproxy.image.repository
    label: "Image: Repository"
    description: "Repository. A first part with a dot or a port, or `localhost`, is a registry; else `imageRegistry` goes before it. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "HAProxy – Advanced"
    type: "string"
    max_length: 255
    show_if: "haproxy.enabled=true"
  - variable: haproxy.pod.labels
    label: "Pods: Labels"
    description: "Labels that the pods get in addition. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "HAProxy – Advanced"
    type: "map[string]"
    show_if: "haproxy.enabled=true"
  - variable: haproxy.pod.annotations
    label: "Pods: Annotations"
    description: "Annotations of the pods. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "HAProxy – Advanced"
    type: "map[string]"
    show_if: "haproxy.enabled=true"
  - variable: haproxy.pod.nodeSelector
    label: "Pods: Node selector"
    description: "Labels that a node must have. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "HAProxy – Advanced"
    type: "map[string]"
    show_if: "haproxy.enabled=true"
  - variable: haproxy.pod.priorityClassName
    label: "Pods: Priority class"
    description: "Priority class. Empty: the cluster's default one. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "HAProxy – Advanced"
    type: "string"
    max_length: 253
    show_if: "haproxy.enabled=true"
  - variable: haproxy.image.pullPolicy
    label: "Image: Pull policy"
    description: "When the kubelet pulls the image. A change restarts pods one at a time during the upgrade, while clients go on."
    group: "HAProxy – Expert"
    type: "enum"
    options: ["Always", "IfNotPresent", "Never"]
    show_if: "haproxy.enabled=true"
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
