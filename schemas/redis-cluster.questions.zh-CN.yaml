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
  - variable: shards.count
    label: "分片数"
    description: "分片数量，即分担键的主节点数量。减少时，编号最大的分片先迁出槽再离开。更改会执行操作，期间客户端不中断：增加时由 rebalance_slots 将槽分给新分片，减少时由 drain_shards 将离开的分片的槽迁到其他分片。"
    group: "分片"
    type: "int"
    min: 3
    max: 64
  - variable: shards.replicasPerShard
    label: "每分片副本数"
    description: "每个分片主节点的副本数量。没有副本时，服务器重启期间无法访问该分片的键，卷丢失则键也丢失。更改会执行操作 change_replicas，期间客户端不中断。"
    group: "分片"
    type: "int"
    min: 0
    max: 4
  - variable: shards.antiAffinity
    label: "反亲和"
    description: "同一分片的 Pod 分布到不同节点的严格程度。Hard 作用于分片内，一个节点失效时分片不会失去两台服务器；节点数少于分片的服务器数时，将被拒绝。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "分片"
    type: "enum"
    options: ["Soft", "Hard", "None"]
  - variable: shards.nodeTimeoutMilliseconds
    label: "节点超时 (ms)"
    description: "服务器无响应多久后被其他服务器视为失效，并由副本接替主节点（cluster-node-timeout）。被一条命令占用更久的服务器同样会被视为失效。更改随升级生效，不重启任何 Pod。"
    group: "分片 – 高级"
    type: "int"
    min: 1000
    max: 300000
  - variable: shards.requireFullCoverage
    label: "要求完整覆盖"
    description: "某个分片的键无法访问时，是否所有分片都拒绝命令（cluster-require-full-coverage）；否则只有涉及该分片的命令失败。更改随升级生效，不重启任何 Pod。"
    group: "分片 – 高级"
    type: "boolean"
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
    description: "除记录其他服务器的文件之外，服务器在磁盘上保留什么。更改时，数据在重启时转换。选 None 时，主节点若在副本接替之前重启完成则没有数据，其副本也随之清空，该分片的键全部丢失。更改会在升级期间逐个重启 Pod，客户端不中断。"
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
    description: "数据所在的位置。不允许 EmptyDir：即使不保留数据，服务器的身份及其所知的其他服务器也必须比 Pod 存活更久。安装后不能更改。"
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
    description: "离开的分片和副本的卷如何处理。须与 onUninstall 相同。更改随升级生效，不重启任何 Pod。"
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
    description: "数据库的数量（databases）：集群只有 1 个。更改会在升级期间逐个重启 Pod，客户端不中断。"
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
    description: "Secret 中存有密码的键，内容为非空的一行。自 6.0 起，名称前加 previous- 的键中的旧密码仍可使用。更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "身份验证 – 高级"
    type: "string"
    max_length: 244
    show_if: "authentication.source=Secret"
  - variable: tls.secretName
    label: "密钥"
    description: "Secret 的名称，其键 tls.crt 和 tls.key 为服务器在端口 6380 向客户端以及彼此出示的证书（须同时可用作客户端证书），ca.crt 为所信任的颁发机构。自 6.0 起；7.0 之前，明文客户端也会被重定向到端口 6380。空表示不使用 TLS。使用与不使用 TLS 的服务器无法互通，因此须在安装时选定。安装后不能更改。"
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
    description: "是否创建网络策略。启用后只有集群内的 Pod 可以连接，服务器之间通信的端口只对本发布的服务器开放；服务器对外开放时除外。更改随升级生效，不重启任何 Pod。"
    group: "网络策略 – 高级"
    type: "boolean"
  - variable: outside.loadBalancers
    label: "负载均衡器"
    description: "每台服务器是否拥有负载均衡器的地址。此时客户端按名称被引导到服务器，集群外须由您的 DNS 将这些名称解析到这些地址。自 7.0 起。更改随升级生效，不重启任何 Pod。"
    group: "集群外访问"
    type: "boolean"
  - variable: outside.nodePorts
    label: "节点端口"
    description: "每台服务器是否拥有每个节点上的端口，并以所在节点的地址公布。服务器之间也经由这些端口互通。7.0 之前启用后不可取消。更改随升级生效，不重启任何 Pod。当 version in [Redis 5.0.6, Redis 6.0, Redis 6.2] 时：更改会在升级期间逐个重启 Pod，客户端不中断。"
    group: "集群外访问"
    type: "boolean"
  - variable: outside.firstNodePort
    label: "首个节点端口"
    description: "第一台服务器面向客户端的节点端口。无论副本数量，每个分片占五个端口，按分片和 Pod 的顺序每台服务器一个。强制 TLS 时不使用。更改随升级生效，不重启任何 Pod。当 version in [Redis 5.0.6, Redis 6.0, Redis 6.2] && outside.nodePorts == true 时：安装后不能更改。"
    group: "集群外访问"
    type: "int"
    min: 30000
    max: 32767
    show_if: "outside.nodePorts=true"
  - variable: outside.loadBalancerClass
    label: "负载均衡器类"
    description: "空表示集群默认。有负载均衡器期间不可更改。更改随升级生效，不重启任何 Pod。当 outside.loadBalancers == true 时：安装后不能更改。"
    group: "集群外访问 – 高级"
    type: "string"
    max_length: 317
    show_if: "outside.loadBalancers=true"
  - variable: outside.sourceRanges
    label: "来源网段"
    description: "负载均衡器允许的客户端网段，如 192.0.2.0/24。空表示不限。更改随升级生效，不重启任何 Pod。"
    group: "集群外访问 – 高级"
    type: "array[string]"
    show_if: "outside.loadBalancers=true"
  - variable: outside.externalDns
    label: "ExternalDNS"
    description: "这些 Service 是否通过注解把客户端使用的名称告知 ExternalDNS。更改随升级生效，不重启任何 Pod。"
    group: "集群外访问 – 高级"
    type: "boolean"
    show_if: "outside.loadBalancers=true"
  - variable: outside.firstTlsNodePort
    label: "首个 TLS 节点端口"
    description: "同上，用于 TLS 客户端（须有证书）。更改随升级生效，不重启任何 Pod。当 version in [Redis 5.0.6, Redis 6.0, Redis 6.2] && outside.nodePorts == true 时：安装后不能更改。"
    group: "集群外访问 – 高级"
    type: "int"
    min: 30000
    max: 32767
    show_if: "outside.nodePorts=true"
  - variable: outside.firstBusNodePort
    label: "首个集群总线节点端口"
    description: "同上，用于服务器之间的通信。其他人不应访问这些端口：未使用 TLS 时，其中的内容无需密码即被信任。更改随升级生效，不重启任何 Pod。当 version in [Redis 5.0.6, Redis 6.0, Redis 6.2] && outside.nodePorts == true 时：安装后不能更改。"
    group: "集群外访问 – 高级"
    type: "int"
    min: 30000
    max: 32767
    show_if: "outside.nodePorts=true"
  - variable: outside.annotations
    label: "注解"
    description: "这些 Service 的注解，负载均衡器由此设置。更改随升级生效，不重启任何 Pod。"
    group: "集群外访问 – 高级"
    type: "map[string]"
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
