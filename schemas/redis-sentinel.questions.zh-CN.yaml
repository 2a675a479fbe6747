# The questions that Rancher asks about the values. Generated from the model.
questions:
  - variable: version
    label: "版本"
    description: "产品及其版本。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "常规"
    type: "enum"
    options: ["Redis 5.0.6", "Redis 6.0", "Redis 6.2", "Redis 7.0", "Redis 8.0", "Valkey 8.1", "Valkey 9.1"]
  - variable: imageRegistry
    label: "镜像服务器"
    description: "加在每个镜像仓库之前的服务器地址。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "常规"
    type: "string"
    max_length: 255
  - variable: masterName
    label: "主节点名称"
    description: "客户端向 Sentinel 查询主节点时使用的名称。安装后不能更改。"
    group: "常规"
    type: "string"
    min_length: 1
    max_length: 63
  - variable: imagePullSecrets
    label: "拉取密钥"
    description: "拉取镜像所用 Secret 的名称。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "常规 – 高级"
    type: "array[string]"
  - variable: commonLabels
    label: "对象标签"
    description: "所有对象（不含 Pod 与卷）的附加标签。更改随升级生效，不重启任何 Pod。"
    group: "常规 – 高级"
    type: "map[string]"
  - variable: commonAnnotations
    label: "对象注解"
    description: "所有对象（不含 Pod 与卷）的注解。更改随升级生效，不重启任何 Pod。"
    group: "常规 – 高级"
    type: "map[string]"
  - variable: clusterDomain
    label: "集群域名"
    description: "集群 DNS 的域名。安装后不能更改。"
    group: "常规 – 专家"
    type: "string"
    max_length: 60
  - variable: servers.replicas
    label: "副本数"
    description: "主节点之外的副本数量。只有一个副本时，除非 minReplicas 为 0，否则它重启期间拒绝写入。更改会执行操作 change_replicas，期间客户端不中断。"
    group: "服务器组"
    type: "int"
    min: 1
    max: 8
  - variable: servers.minReplicas
    label: "写入所需副本"
    description: "至少多少副本跟上主节点，主节点才接受写入（min-replicas-to-write）。为 1 或以上时，被网络隔离的主节点最多再接受 minReplicasLagSeconds 秒的写入，其他服务器接替时只可能丢失这些；为 0 时，恢复连接之前接受的写入全部丢失。写入总是在副本收到之前确认，因此主节点崩溃时会丢失尚在途中的写入，通常为几毫秒。更改随升级生效，不重启任何 Pod。"
    group: "服务器组"
    type: "int"
    min: 0
    max: 8
  - variable: servers.antiAffinity
    label: "反亲和"
    description: "服务器分布到不同节点的严格程度。Hard 时一个节点上不会有两台服务器；节点数少于服务器数时，将被拒绝。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "服务器组"
    type: "enum"
    options: ["Soft", "Hard", "None"]
  - variable: servers.minReplicasLagSeconds
    label: "最大滞后 (s)"
    description: "副本多少秒没有应答后不再算作跟上主节点（min-replicas-max-lag）。更改随升级生效，不重启任何 Pod。"
    group: "服务器组 – 高级"
    type: "int"
    min: 2
    max: 3600
  - variable: sentinels.count
    label: "Sentinel 数量"
    description: "Sentinel 的数量，须为奇数：再多一个并不能容忍更多的失效。更改会增加或移除 Sentinel，其余 Sentinel 随后忘记离开者；主节点不变。"
    group: "Sentinel"
    type: "int"
    min: 3
    max: 9
  - variable: sentinels.resources.requests.cpu
    label: "资源：请求：CPU 请求"
    description: "为容器保留的 CPU：核数或千分之一核。空表示不保留。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "Sentinel"
    type: "string"
  - variable: sentinels.resources.requests.memory
    label: "资源：请求：内存请求"
    description: "为容器保留的内存。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "Sentinel"
    type: "string"
  - variable: sentinels.resources.limits.cpu
    label: "资源：上限：CPU 上限"
    description: "容器最多使用的 CPU。空表示不限制。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "Sentinel"
    type: "string"
  - variable: sentinels.resources.limits.memory
    label: "资源：上限：内存上限"
    description: "容器最多使用的内存。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "Sentinel"
    type: "string"
  - variable: sentinels.storage.mode
    label: "存储：存储方式"
    description: "Sentinel 自身文件所在的位置。不允许 EmptyDir：忘记投票的 Sentinel 可能重复投票，从而产生两个主节点。安装后不能更改。"
    group: "Sentinel"
    type: "enum"
    options: ["EmptyDir", "HostPath", "StorageClass"]
  - variable: sentinels.storage.size
    label: "存储：容量"
    description: "每个卷的大小，存储类允许时可扩容，不能缩小；EmptyDir 时为超出后 Pod 被驱逐的上限；HostPath 不使用。更改会执行操作 grow_volumes：卷在 Pod 运行时扩容；卷不能缩小。当 sentinels.storage.mode == EmptyDir 时：更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "Sentinel"
    type: "string"
    if: "(sentinels.storage.mode == \"EmptyDir\" || sentinels.storage.mode == \"StorageClass\")"
  - variable: sentinels.storage.className
    label: "存储：存储类"
    description: "空表示集群的默认存储类。安装后不能更改。"
    group: "Sentinel"
    type: "storageclass"
    show_if: "sentinels.storage.mode=StorageClass"
  - variable: sentinels.pod.antiAffinity
    label: "Pod：反亲和"
    description: "Sentinel 分布到不同节点的严格程度。若多数在同一节点上，该节点失效后无法选出新的主节点。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "Sentinel"
    type: "enum"
    options: ["Soft", "Hard", "None"]
  - variable: sentinels.quorum
    label: "法定数量"
    description: "多少个 Sentinel 认为主节点失效后才选择新的主节点。0 表示多数。无论如何，选择须经多数同意。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "Sentinel – 高级"
    type: "int"
    min: 0
    max: 9
  - variable: sentinels.downAfterMilliseconds
    label: "判定失效时间 (ms)"
    description: "主节点无响应多久后被 Sentinel 视为失效（down-after-milliseconds）。被一条命令占用更久的服务器同样会被视为失效。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "Sentinel – 高级"
    type: "int"
    min: 1000
    max: 300000
  - variable: sentinels.storage.onScaleIn
    label: "存储：缩容后的卷"
    description: "离开的 Sentinel 的卷如何处理。更改随升级生效，不重启任何 Pod。"
    group: "Sentinel – 高级"
    type: "enum"
    options: ["Retain", "Delete"]
    show_if: "sentinels.storage.mode=StorageClass"
  - variable: sentinels.storage.onUninstall
    label: "存储：卸载后的卷"
    description: "卸载发布时卷如何处理。更改随升级生效，不重启任何 Pod。"
    group: "Sentinel – 高级"
    type: "enum"
    options: ["Retain", "Delete"]
    show_if: "sentinels.storage.mode=StorageClass"
  - variable: sentinels.pod.labels
    label: "Pod：标签"
    description: "Pod 的附加标签。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "Sentinel – 高级"
    type: "map[string]"
  - variable: sentinels.pod.annotations
    label: "Pod：注解"
    description: "Pod 的注解。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "Sentinel – 高级"
    type: "map[string]"
  - variable: sentinels.pod.nodeSelector
    label: "Pod：节点选择"
    description: "节点必须具有的标签。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "Sentinel – 高级"
    type: "map[string]"
  - variable: sentinels.pod.priorityClassName
    label: "Pod：优先级类"
    description: "空表示集群默认。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "Sentinel – 高级"
    type: "string"
    max_length: 253
  - variable: sentinels.failoverTimeoutMilliseconds
    label: "故障转移时限 (ms)"
    description: "一次故障转移允许的时间，两倍时间之后才会再次尝试（failover-timeout）。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "Sentinel – 专家"
    type: "int"
    min: 5000
    max: 3600000
  - variable: sentinels.parallelSyncs
    label: "同时同步的副本"
    description: "故障转移后同时从新主节点同步数据的副本数量（parallel-syncs）。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "Sentinel – 专家"
    type: "int"
    min: 1
    max: 8
  - variable: sentinels.storage.accessMode
    label: "存储：访问模式"
    description: "谁可以挂载该卷。安装后不能更改。"
    group: "Sentinel – 专家"
    type: "enum"
    options: ["ReadWriteOnce", "ReadWriteOncePod", "ReadWriteMany"]
    show_if: "sentinels.storage.mode=StorageClass"
  - variable: sentinels.storage.hostPath
    label: "存储：节点目录"
    description: "HostPath 使用的节点目录，每个 Pod 使用其中的 NAMESPACE/POD 目录。安装后不能更改。"
    group: "Sentinel – 专家"
    type: "string"
    max_length: 1024
    required: true
    show_if: "sentinels.storage.mode=HostPath"
  - variable: server.resources.requests.cpu
    label: "资源：请求：CPU 请求"
    description: "为容器保留的 CPU：核数或千分之一核。空表示不保留。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "服务器"
    type: "string"
  - variable: server.resources.requests.memory
    label: "资源：请求：内存请求"
    description: "为容器保留的内存。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "服务器"
    type: "string"
  - variable: server.resources.limits.cpu
    label: "资源：上限：CPU 上限"
    description: "容器最多使用的 CPU。空表示不限制。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "服务器"
    type: "string"
  - variable: server.resources.limits.memory
    label: "资源：上限：内存上限"
    description: "每台服务器最多使用的内存，数据可用的内存由它得出。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "服务器"
    type: "string"
  - variable: server.image.repository
    label: "镜像：镜像仓库"
    description: "首段含点、端口或为 localhost 时视为镜像服务器，否则在前面加上 imageRegistry。空表示官方镜像：library/redis 或 valkey/valkey。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "服务器 – 高级"
    type: "string"
    max_length: 255
  - variable: server.image.tag
    label: "镜像：标签"
    description: "镜像标签，可在其后附加摘要。空表示由 version 得出；否则须为相同的次版本。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "服务器 – 高级"
    type: "string"
  - variable: server.pod.labels
    label: "Pod：标签"
    description: "Pod 的附加标签。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "服务器 – 高级"
    type: "map[string]"
  - variable: server.pod.annotations
    label: "Pod：注解"
    description: "Pod 的注解。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "服务器 – 高级"
    type: "map[string]"
  - variable: server.pod.nodeSelector
    label: "Pod：节点选择"
    description: "节点必须具有的标签。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "服务器 – 高级"
    type: "map[string]"
  - variable: server.pod.priorityClassName
    label: "Pod：优先级类"
    description: "空表示集群默认。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "服务器 – 高级"
    type: "string"
    max_length: 253
  - variable: server.image.pullPolicy
    label: "镜像：拉取策略"
    description: "何时拉取镜像。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "服务器 – 专家"
    type: "enum"
    options: ["Always", "IfNotPresent", "Never"]
  - variable: server.pod.terminationGracePeriodSeconds
    label: "Pod：终止宽限期 (s)"
    description: "服务器停止（包括写入数据）允许的时间。0 表示一分钟，再按内存上限每 32 MB 加一秒。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "服务器 – 专家"
    type: "int"
    min: 0
    max: 86400
  - variable: server.pod.startupSeconds
    label: "Pod：启动时限 (s)"
    description: "服务器开始应答之前允许的时间。加载数据期间服务器已能应答，因此该时限只用于之前的修复和持久化方式的转换。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "服务器 – 专家"
    type: "int"
    min: 60
    max: 86400
  - variable: memory.policy
    label: "内存用满时"
    description: "数据内存用满时的处理方式（maxmemory-policy）。更改随升级生效，不重启任何 Pod。"
    group: "内存"
    type: "enum"
    options: ["noeviction", "allkeys-lru", "allkeys-lfu", "allkeys-random", "volatile-lru", "volatile-lfu", "volatile-random", "volatile-ttl"]
  - variable: memory.percent
    label: "数据占比 (%)"
    description: "内存上限中用于数据的百分比（maxmemory）。0 表示：不持久化时 75，否则 60，因为写盘期间被更改的数据在内存中存在两份。更改随升级生效，不重启任何 Pod。"
    group: "内存 – 高级"
    type: "int"
    min: 0
    max: 90
  - variable: persistence.mode
    label: "持久化方式"
    description: "服务器在磁盘上保留什么。更改时，数据在重启时转换。选 None 时，所有服务器同时重启则数据全部丢失；单独重启的服务器在其他服务器有数据时不会成为主节点。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "持久化"
    type: "enum"
    options: ["None", "Snapshots", "AppendOnly", "Both"]
  - variable: persistence.flush
    label: "刷盘方式"
    description: "AOF 文件的内容何时落盘（appendfsync）。更改随升级生效，不重启任何 Pod。"
    group: "持久化"
    type: "enum"
    options: ["Always", "EverySecond", "Never"]
    if: "(persistence.mode == \"AppendOnly\" || persistence.mode == \"Both\")"
  - variable: persistence.storage.mode
    label: "存储：存储方式"
    description: "数据所在：存储类的卷（NFS 也是存储类）、节点目录或随 Pod 消失的目录。安装后不能更改。"
    group: "持久化"
    type: "enum"
    options: ["EmptyDir", "HostPath", "StorageClass"]
  - variable: persistence.storage.size
    label: "存储：容量"
    description: "每个卷的大小，存储类允许时可扩容，不能缩小；EmptyDir 时为超出后 Pod 被驱逐的上限；HostPath 不使用。更改会执行操作 grow_volumes：卷在 Pod 运行时扩容；卷不能缩小。当 persistence.storage.mode == EmptyDir 时：更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "持久化"
    type: "string"
    if: "(persistence.storage.mode == \"EmptyDir\" || persistence.storage.mode == \"StorageClass\")"
  - variable: persistence.storage.className
    label: "存储：存储类"
    description: "空表示集群的默认存储类。安装后不能更改。"
    group: "持久化"
    type: "storageclass"
    show_if: "persistence.storage.mode=StorageClass"
  - variable: persistence.storage.onScaleIn
    label: "存储：缩容后的卷"
    description: "离开的服务器的卷如何处理。更改随升级生效，不重启任何 Pod。"
    group: "持久化 – 高级"
    type: "enum"
    options: ["Retain", "Delete"]
    show_if: "persistence.storage.mode=StorageClass"
  - variable: persistence.storage.onUninstall
    label: "存储：卸载后的卷"
    description: "卸载发布时卷如何处理。更改随升级生效，不重启任何 Pod。"
    group: "持久化 – 高级"
    type: "enum"
    options: ["Retain", "Delete"]
    show_if: "persistence.storage.mode=StorageClass"
  - variable: persistence.rewritePercent
    label: "重写前的增长 (%)"
    description: "AOF 文件增长多少后重写（auto-aof-rewrite-percentage）。0 表示从不重写。更改随升级生效，不重启任何 Pod。"
    group: "持久化 – 专家"
    type: "int"
    min: 0
    max: 10000
    if: "(persistence.mode == \"AppendOnly\" || persistence.mode == \"Both\")"
  - variable: persistence.rewriteLeastMegabytes
    label: "重写的最小大小 (MB)"
    description: "小于该大小的 AOF 文件不重写（auto-aof-rewrite-min-size）。更改随升级生效，不重启任何 Pod。"
    group: "持久化 – 专家"
    type: "int"
    min: 1
    max: 1048576
    if: "(persistence.mode == \"AppendOnly\" || persistence.mode == \"Both\")"
  - variable: persistence.storage.accessMode
    label: "存储：访问模式"
    description: "谁可以挂载该卷。安装后不能更改。"
    group: "持久化 – 专家"
    type: "enum"
    options: ["ReadWriteOnce", "ReadWriteOncePod", "ReadWriteMany"]
    show_if: "persistence.storage.mode=StorageClass"
  - variable: persistence.storage.hostPath
    label: "存储：节点目录"
    description: "HostPath 使用的节点目录，每个 Pod 使用其中的 NAMESPACE/POD 目录。安装后不能更改。"
    group: "持久化 – 专家"
    type: "string"
    max_length: 1024
    required: true
    show_if: "persistence.storage.mode=HostPath"
  - variable: tuning.timeoutSeconds
    label: "空闲超时 (s)"
    description: "客户端空闲多久后关闭连接（timeout）。0 表示从不关闭。更改随升级生效，不重启任何 Pod。"
    group: "调优 – 高级"
    type: "int"
    min: 0
    max: 604800
  - variable: tuning.maxClients
    label: "最大连接数"
    description: "客户端连接的最大数量（maxclients），节点的打开文件数上限可能更小。更改随升级生效，不重启任何 Pod。"
    group: "调优 – 高级"
    type: "int"
    min: 10
    max: 1000000
  - variable: tuning.databases
    label: "数据库数量"
    description: "数据库的数量（databases）。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "调优 – 高级"
    type: "int"
    min: 1
    max: 16384
  - variable: tuning.slowMicroseconds
    label: "慢命令阈值 (µs)"
    description: "执行时间超过该值的命令会被记录（slowlog-log-slower-than）。0 表示全部，-1 表示不记录。更改随升级生效，不重启任何 Pod。"
    group: "调优 – 高级"
    type: "int"
    min: -1
    max: 60000000
  - variable: tuning.slowRemembered
    label: "慢命令条数"
    description: "保留的慢命令条数（slowlog-max-len）。更改随升级生效，不重启任何 Pod。"
    group: "调优 – 高级"
    type: "int"
    min: 0
    max: 100000
  - variable: tuning.keyspaceEvents
    label: "键空间通知"
    description: "客户端可订阅的键事件（notify-keyspace-events），如 Ex 表示键过期。空表示没有。更改随升级生效，不重启任何 Pod。"
    group: "调优 – 高级"
    type: "string"
    max_length: 16
  - variable: tuning.lazyFreeing
    label: "后台释放"
    description: "键移除后是否在后台释放内存（lazyfree-*），大键不会让客户端等待。更改随升级生效，不重启任何 Pod。"
    group: "调优 – 高级"
    type: "boolean"
  - variable: tuning.configuration
    label: "附加配置"
    description: "redis.conf 的附加配置项，true 和 false 写作 yes 和 no；由 chart 设置的项会被拒绝。运行中的服务器可接受的项（如 lfu-decay-time）不引起重启。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "调优 – 高级"
    type: "map[string]"
  - variable: tuning.tcpKeepaliveSeconds
    label: "TCP 保活 (s)"
    description: "多久探测一次无数据的连接，以关闭对端已消失的连接（tcp-keepalive）。0 表示不探测。更改随升级生效，不重启任何 Pod。"
    group: "调优 – 专家"
    type: "int"
    min: 0
    max: 86400
  - variable: tuning.threads
    label: "IO 线程数"
    description: "读写客户端数据的线程数（io-threads）。自 6.0 起。多于 CPU 上限没有用处。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "调优 – 专家"
    type: "int"
    min: 1
    max: 64
  - variable: tuning.latencyMilliseconds
    label: "延迟监控阈值 (ms)"
    description: "服务器内部耗时超过该值的事件会被记录，供 LATENCY 查看（latency-monitor-threshold）。0 表示不记录。更改随升级生效，不重启任何 Pod。"
    group: "调优 – 专家"
    type: "int"
    min: 0
    max: 60000
  - variable: tuning.activeDefragmentation
    label: "在线碎片整理"
    description: "服务器是否在运行中整理内存碎片（activedefrag）。需要带有 jemalloc 的镜像，官方镜像即是。更改随升级生效，不重启任何 Pod。"
    group: "调优 – 专家"
    type: "boolean"
  - variable: tuning.compactHashFields
    label: "紧凑哈希的字段数"
    description: "以紧凑形式保存的哈希的最大字段数（hash-max-ziplist-entries）。更改随升级生效，不重启任何 Pod。"
    group: "调优 – 专家"
    type: "int"
    min: 0
    max: 1000000
  - variable: tuning.compactHashBytes
    label: "紧凑哈希的值长度 (B)"
    description: "此类哈希的字段或值的最大长度（hash-max-ziplist-value）。更改随升级生效，不重启任何 Pod。"
    group: "调优 – 专家"
    type: "int"
    min: 0
    max: 1000000
  - variable: tuning.compactSortedSetMembers
    label: "紧凑有序集合的成员数"
    description: "以紧凑形式保存的有序集合的最大成员数（zset-max-ziplist-entries）。更改随升级生效，不重启任何 Pod。"
    group: "调优 – 专家"
    type: "int"
    min: 0
    max: 1000000
  - variable: tuning.compactSortedSetBytes
    label: "紧凑有序集合的成员长度 (B)"
    description: "此类有序集合的成员的最大长度（zset-max-ziplist-value）。更改随升级生效，不重启任何 Pod。"
    group: "调优 – 专家"
    type: "int"
    min: 0
    max: 1000000
  - variable: authentication.source
    label: "密码来源"
    description: "密码从何而来。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "身份验证"
    type: "enum"
    options: ["Generated", "Secret", "None"]
  - variable: authentication.secretName
    label: "密钥"
    description: "存有密码的 Secret 的名称。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "身份验证"
    type: "string"
    max_length: 253
    required: true
    show_if: "authentication.source=Secret"
  - variable: authentication.secretKey
    label: "密钥的键"
    description: "Secret 中存有密码的键，内容为非空的一行。自 6.2 起，名称前加 previous- 的键中的旧密码仍可使用。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "身份验证 – 高级"
    type: "string"
    max_length: 244
    show_if: "authentication.source=Secret"
  - variable: tls.secretName
    label: "密钥"
    description: "Secret 的名称，其键 tls.crt 和 tls.key 为服务器在端口 6380、Sentinel 在端口 26380 出示的证书，ca.crt 为所信任的颁发机构。自 6.0 起。此时服务器与 Sentinel 之间使用 TLS，Sentinel 告知客户端 TLS 端口。空表示不使用 TLS。须在安装时选定。安装后不能更改。"
    group: "TLS"
    type: "string"
    max_length: 253
  - variable: tls.enforced
    label: "强制执行"
    description: "是否拒绝明文，即关闭端口 6379。要在客户端不中断时开启，先指定 Secret，并让客户端使用端口 6380。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "TLS"
    type: "boolean"
  - variable: networkPolicy.enabled
    label: "启用"
    description: "是否创建网络策略。启用后只有集群内的 Pod 可以连接服务器、Sentinel 和 HAProxy，对外开放时除外。更改随升级生效，不重启任何 Pod。"
    group: "网络策略 – 高级"
    type: "boolean"
  - variable: outside.type
    label: "访问范围"
    description: "从何处可以访问每个 Pod。Sentinel 向所有客户端告知相同的名称（6.2 之前为地址）：集群外须由您的 DNS 将其解析到负载均衡器，或由客户端映射到节点端口。两者都做不到的客户端可使用 haproxy。更改随升级生效，不重启任何 Pod。"
    group: "集群外访问 – 高级"
    type: "enum"
    options: ["ClusterIP", "NodePort", "LoadBalancer"]
  - variable: outside.firstNodePort
    label: "首个节点端口"
    description: "第一台服务器的节点端口，其余依次递增。Sentinel 的端口从其加 10 开始。更改随升级生效，不重启任何 Pod。"
    group: "集群外访问 – 高级"
    type: "int"
    min: 30000
    max: 32748
    show_if: "outside.type=NodePort"
  - variable: outside.loadBalancerClass
    label: "负载均衡器类"
    description: "空表示集群默认。有负载均衡器期间不可更改。更改随升级生效，不重启任何 Pod。当 outside.type == LoadBalancer 时：安装后不能更改。"
    group: "集群外访问 – 高级"
    type: "string"
    max_length: 317
    show_if: "outside.type=LoadBalancer"
  - variable: outside.sourceRanges
    label: "来源网段"
    description: "负载均衡器允许的客户端网段，如 192.0.2.0/24。空表示不限。更改随升级生效，不重启任何 Pod。"
    group: "集群外访问 – 高级"
    type: "array[string]"
    show_if: "outside.type=LoadBalancer"
  - variable: outside.externalDns
    label: "ExternalDNS"
    description: "这些 Service 是否通过注解把 Sentinel 自 6.2 起告知的名称告知 ExternalDNS。更改随升级生效，不重启任何 Pod。"
    group: "集群外访问 – 高级"
    type: "boolean"
    show_if: "outside.type=LoadBalancer"
  - variable: outside.annotations
    label: "注解"
    description: "这些 Service 的注解，负载均衡器由此设置。更改随升级生效，不重启任何 Pod。"
    group: "集群外访问 – 高级"
    type: "map[string]"
    if: "(outside.type == \"NodePort\" || outside.type == \"LoadBalancer\")"
  - variable: haproxy.enabled
    label: "启用"
    description: "是否部署 HAProxy。不使用它的客户端不受影响。更改随升级生效，不重启任何 Pod。"
    group: "HAProxy"
    type: "boolean"
  - variable: haproxy.replicas
    label: "数量"
    description: "HAProxy 的数量。更改随升级生效，不重启任何 Pod。"
    group: "HAProxy"
    type: "int"
    min: 1
    max: 32
    show_if: "haproxy.enabled=true"
  - variable: haproxy.service.type
    label: "服务：访问范围"
    description: "客户端从何处访问 HAProxy。集群内的客户端始终使用同一名称。更改随升级生效，不重启任何 Pod。"
    group: "HAProxy"
    type: "enum"
    options: ["ClusterIP", "NodePort", "LoadBalancer"]
    show_if: "haproxy.enabled=true"
  - variable: haproxy.image.tag
    label: "镜像：标签"
    description: "镜像标签，可在其后附加摘要。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "HAProxy"
    type: "string"
    show_if: "haproxy.enabled=true"
  - variable: haproxy.resources.requests.cpu
    label: "资源：请求：CPU 请求"
    description: "为容器保留的 CPU：核数或千分之一核。空表示不保留。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "HAProxy"
    type: "string"
    show_if: "haproxy.enabled=true"
  - variable: haproxy.resources.requests.memory
    label: "资源：请求：内存请求"
    description: "为容器保留的内存。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "HAProxy"
    type: "string"
    show_if: "haproxy.enabled=true"
  - variable: haproxy.resources.limits.cpu
    label: "资源：上限：CPU 上限"
    description: "容器最多使用的 CPU。空表示不限制。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "HAProxy"
    type: "string"
    show_if: "haproxy.enabled=true"
  - variable: haproxy.resources.limits.memory
    label: "资源：上限：内存上限"
    description: "容器最多使用的内存。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "HAProxy"
    type: "string"
    show_if: "haproxy.enabled=true"
  - variable: haproxy.pod.antiAffinity
    label: "Pod：反亲和"
    description: "HAProxy 的 Pod 分布到不同节点的严格程度。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "HAProxy"
    type: "enum"
    options: ["Soft", "Hard", "None"]
    show_if: "haproxy.enabled=true"
  - variable: haproxy.maxConnections
    label: "连接数"
    description: "每个 HAProxy 最多转发的连接数，超出的连接等待。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "HAProxy – 高级"
    type: "int"
    min: 10
    max: 1000000
    show_if: "haproxy.enabled=true"
  - variable: haproxy.service.nodePort
    label: "服务：节点端口"
    description: "每个节点上通往主节点的端口，30000 到 32767。0 表示由集群选择。强制 TLS 时不使用。更改随升级生效，不重启任何 Pod。"
    group: "HAProxy – 高级"
    type: "int"
    min: 0
    max: 32767
    show_if: "haproxy.enabled=true&&haproxy.service.type=NodePort"
  - variable: haproxy.service.tlsNodePort
    label: "服务：TLS 节点端口"
    description: "同上，用于 TLS（须有证书）。更改随升级生效，不重启任何 Pod。"
    group: "HAProxy – 高级"
    type: "int"
    min: 0
    max: 32767
    show_if: "haproxy.enabled=true&&haproxy.service.type=NodePort"
  - variable: haproxy.service.readNodePort
    label: "服务：只读节点端口"
    description: "每个节点上通往副本的端口，规则同上。更改随升级生效，不重启任何 Pod。"
    group: "HAProxy – 高级"
    type: "int"
    min: 0
    max: 32767
    show_if: "haproxy.enabled=true&&haproxy.service.type=NodePort"
  - variable: haproxy.service.readTlsNodePort
    label: "服务：只读 TLS 节点端口"
    description: "同上，用于 TLS。更改随升级生效，不重启任何 Pod。"
    group: "HAProxy – 高级"
    type: "int"
    min: 0
    max: 32767
    show_if: "haproxy.enabled=true&&haproxy.service.type=NodePort"
  - variable: haproxy.service.loadBalancerClass
    label: "服务：负载均衡器类"
    description: "空表示集群默认。Service 使用负载均衡器期间不可更改。更改随升级生效，不重启任何 Pod。当 haproxy.service.type == LoadBalancer 时：安装后不能更改。"
    group: "HAProxy – 高级"
    type: "string"
    max_length: 317
    show_if: "haproxy.enabled=true&&haproxy.service.type=LoadBalancer"
  - variable: haproxy.service.sourceRanges
    label: "服务：来源地址段"
    description: "负载均衡器允许的客户端地址段，如 192.0.2.0/24。空表示不限制。更改随升级生效，不重启任何 Pod。"
    group: "HAProxy – 高级"
    type: "array[string]"
    show_if: "haproxy.enabled=true&&haproxy.service.type=LoadBalancer"
  - variable: haproxy.service.annotations
    label: "服务：注解"
    description: "Service 的注解，负载均衡器由此设置。更改随升级生效，不重启任何 Pod。"
    group: "HAProxy – 高级"
    type: "map[string]"
    show_if: "haproxy.enabled=true"
  - variable: haproxy.image.repository
    label: "镜像：镜像仓库"
    description: "首段含点、端口或为 localhost 时视为镜像服务器，否则在前面加上 imageRegistry。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "HAProxy – 高级"
    type: "string"
    max_length: 255
    show_if: "haproxy.enabled=true"
  - variable: haproxy.pod.labels
    label: "Pod：标签"
    description: "Pod 的附加标签。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "HAProxy – 高级"
    type: "map[string]"
    show_if: "haproxy.enabled=true"
  - variable: haproxy.pod.annotations
    label: "Pod：注解"
    description: "Pod 的注解。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "HAProxy – 高级"
    type: "map[string]"
    show_if: "haproxy.enabled=true"
  - variable: haproxy.pod.nodeSelector
    label: "Pod：节点选择"
    description: "节点必须具有的标签。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "HAProxy – 高级"
    type: "map[string]"
    show_if: "haproxy.enabled=true"
  - variable: haproxy.pod.priorityClassName
    label: "Pod：优先级类"
    description: "空表示集群默认。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "HAProxy – 高级"
    type: "string"
    max_length: 253
    show_if: "haproxy.enabled=true"
  - variable: haproxy.image.pullPolicy
    label: "镜像：拉取策略"
    description: "何时拉取镜像。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "HAProxy – 专家"
    type: "enum"
    options: ["Always", "IfNotPresent", "Never"]
    show_if: "haproxy.enabled=true"
  - variable: metrics.image.tag
    label: "镜像：标签"
    description: "镜像标签，可在其后附加摘要。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "指标"
    type: "string"
    show_if: "metrics.enabled=true"
  - variable: metrics.resources.requests.cpu
    label: "资源：请求：CPU 请求"
    description: "为容器保留的 CPU：核数或千分之一核。空表示不保留。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "指标"
    type: "string"
    show_if: "metrics.enabled=true"
  - variable: metrics.resources.requests.memory
    label: "资源：请求：内存请求"
    description: "为容器保留的内存。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "指标"
    type: "string"
    show_if: "metrics.enabled=true"
  - variable: metrics.resources.limits.cpu
    label: "资源：上限：CPU 上限"
    description: "容器最多使用的 CPU。空表示不限制。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "指标"
    type: "string"
    show_if: "metrics.enabled=true"
  - variable: metrics.resources.limits.memory
    label: "资源：上限：内存上限"
    description: "容器最多使用的内存。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "指标"
    type: "string"
    show_if: "metrics.enabled=true"
  - variable: metrics.enabled
    label: "启用"
    description: "是否在服务器旁运行 exporter，在端口 9121 以 Prometheus 格式提供指标。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "指标 – 高级"
    type: "boolean"
  - variable: metrics.image.repository
    label: "镜像：镜像仓库"
    description: "首段含点、端口或为 localhost 时视为镜像服务器，否则在前面加上 imageRegistry。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "指标 – 高级"
    type: "string"
    max_length: 255
    show_if: "metrics.enabled=true"
  - variable: metrics.serviceMonitor.enabled
    label: "ServiceMonitor：启用"
    description: "是否创建 ServiceMonitor（集群须支持）。否则由 Pod 的注解说明指标的位置。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "指标 – 高级"
    type: "boolean"
    show_if: "metrics.enabled=true"
  - variable: metrics.serviceMonitor.intervalSeconds
    label: "ServiceMonitor：间隔 (s)"
    description: "抓取指标的间隔。更改随升级生效，不重启任何 Pod。"
    group: "指标 – 高级"
    type: "int"
    min: 5
    max: 3600
    show_if: "metrics.enabled=true&&metrics.serviceMonitor.enabled=true"
  - variable: metrics.serviceMonitor.labels
    label: "ServiceMonitor：标签"
    description: "Prometheus Operator 据以选择的标签。更改随升级生效，不重启任何 Pod。"
    group: "指标 – 高级"
    type: "map[string]"
    show_if: "metrics.enabled=true&&metrics.serviceMonitor.enabled=true"
  - variable: metrics.image.pullPolicy
    label: "镜像：拉取策略"
    description: "何时拉取镜像。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "指标 – 专家"
    type: "enum"
    options: ["Always", "IfNotPresent", "Never"]
    show_if: "metrics.enabled=true"
  - variable: hook.image.tag
    label: "镜像：标签"
    description: "镜像标签，可在其后附加摘要。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "钩子程序"
    type: "string"
  - variable: hook.resources.requests.cpu
    label: "资源：请求：CPU 请求"
    description: "为容器保留的 CPU：核数或千分之一核。空表示不保留。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "钩子程序"
    type: "string"
  - variable: hook.resources.requests.memory
    label: "资源：请求：内存请求"
    description: "为容器保留的内存。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "钩子程序"
    type: "string"
  - variable: hook.resources.limits.cpu
    label: "资源：上限：CPU 上限"
    description: "容器最多使用的 CPU。空表示不限制。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "钩子程序"
    type: "string"
  - variable: hook.resources.limits.memory
    label: "资源：上限：内存上限"
    description: "容器最多使用的内存。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "钩子程序"
    type: "string"
  - variable: hook.image.repository
    label: "镜像：镜像仓库"
    description: "首段含点、端口或为 localhost 时视为镜像服务器，否则在前面加上 imageRegistry。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "钩子程序 – 高级"
    type: "string"
    max_length: 255
  - variable: hook.deadlineSeconds
    label: "时限 (s)"
    description: "钩子任务的总时限，Helm 超时后任务继续运行。0 表示一小时，或发布说明中的估计时间再加十分钟，取较长者。更改随升级生效，不重启任何 Pod。"
    group: "钩子程序 – 高级"
    type: "int"
    min: 0
    max: 604800
  - variable: hook.image.pullPolicy
    label: "镜像：拉取策略"
    description: "何时拉取镜像。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "钩子程序 – 专家"
    type: "enum"
    options: ["Always", "IfNotPresent", "Never"]
  - variable: hook.labels
    label: "标签"
    description: "钩子 Pod 的附加标签。更改随升级生效，不重启任何 Pod。"
    group: "钩子程序 – 专家"
    type: "map[string]"
  - variable: hook.annotations
    label: "注解"
    description: "钩子 Pod 的注解。更改随升级生效，不重启任何 Pod。"
    group: "钩子程序 – 专家"
    type: "map[string]"
  - variable: hook.nodeSelector
    label: "节点选择"
    description: "钩子 Pod 所在节点必须具有的标签。更改随升级生效，不重启任何 Pod。"
    group: "钩子程序 – 专家"
    type: "map[string]"
