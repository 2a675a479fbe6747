chart: rocketmq
name: rocketmq-short
version: 1.0.0
title: RocketMQ
description: A RocketMQ cluster.
others: Locked
hidden: [hook.image, imageRegistry, imagePullSecrets,
  spreadOverNodes, brokers.replication, brokers.flush, accessControl.secretName, networkPolicy.namespaces,
  connectionSecret.enabled, connectionSecret.generateUser, outside.allowUnauthenticated]
exposed:
  - path: brokers.image.tag
    title: Broker version
    titleZh: Broker 版本
    help: The proxy and metrics need version 5. Avoid 5.5.0, with which consumers can miss messages.
    helpZh: Proxy 和监控指标需要 5.x 版本。请勿选择 5.5.0，该版本可能导致消费者漏收消息。
    # Values that have 5.5.0 must stay valid.
    choices: [4.9.7, 5.4.0, 5.5.0]
  - path: accessControl.enforced
    help: Clients must sign in. Needs 5.3.3 or later, or version 4 without replicas.
    helpZh: 客户端必须通过认证。需要 5.3.3 或更高版本，或不带副本的 4.x 版本。
  - path: brokers.groups
    title: Broker groups
    titleZh: Broker 组数
    help: Each group has one master. More groups add throughput.
    helpZh: 每组有一个主节点。组数越多，吞吐量越高。
  - path: brokers.replicasPerGroup
    help: Brokers that keep a copy of their master's messages.
    helpZh: 保存主节点消息副本的 Broker 数量。
  - path: brokers.storage.size
    title: Storage per broker
    titleZh: 每个 Broker 的存储容量
    help: The size of each PVC. It cannot shrink later.
    helpZh: 每个 PVC 的容量，之后不能缩小。
    choices: [10Gi, 20Gi, 50Gi, 100Gi, 200Gi, 500Gi, 1Ti, 2Ti]
  - path: brokers.storage.className
    title: StorageClass of brokers
    titleZh: Broker 的 StorageClass
    help: Leave empty to use the cluster's default StorageClass.
    helpZh: 留空则使用集群默认的 StorageClass。
  - path: brokers.resources.limits.memory
    title: Memory per broker
    titleZh: 每个 Broker 的内存
    help: The memory limit. The JVM heap is sized from it.
    helpZh: 即内存上限，JVM 堆大小据此计算。
    choices: [1Gi, 2Gi, 4Gi, 8Gi, 16Gi, 32Gi, 64Gi]
  - path: brokers.resources.requests.memory
    title: Reserved memory per broker
    titleZh: 每个 Broker 的预留内存
    help: At most the limit. In production, set both the same.
    helpZh: 不能超过内存上限。生产环境建议两者相同。
    choices: [1Gi, 2Gi, 4Gi, 8Gi, 16Gi, 32Gi, 64Gi]
  - path: nameServers.storage.className
    title: StorageClass of name servers
    titleZh: NameServer 的 StorageClass
    help: Leave empty to use the cluster's default StorageClass.
    helpZh: 留空则使用集群默认的 StorageClass。
  - path: minimumVolumeSize
    help: The smallest disk of your cloud. Alibaba Cloud needs 20Gi, and Google Hyperdisk 4Gi.
    helpZh: 云平台允许的最小磁盘容量。阿里云为 20Gi，Google Hyperdisk 为 4Gi。
    choices: [0Gi, 4Gi, 10Gi, 20Gi]
  - path: proxy.enabled
    title: Proxy
    titleZh: Proxy
    help: For gRPC clients and clients outside the cluster.
    helpZh: 供 gRPC 客户端和集群外的客户端使用。
  - path: proxy.service.type
    title: Network access
    titleZh: 访问方式
    help: Where the proxy's clients connect from.
    helpZh: Proxy 的客户端从何处连接。
  - path: metrics.enabled
    title: Prometheus metrics
    titleZh: Prometheus 监控指标
    help: Serve metrics for Prometheus to scrape.
    helpZh: 提供可由 Prometheus 抓取的指标。
  - path: backup.enabled
    title: Daily backup of metadata
    titleZh: 每日备份元数据
    help: Back up topics and consumer groups to S3, without messages.
    helpZh: 将主题和消费者组备份到 S3，不含消息。
  - path: backup.destination.s3.bucket
    title: S3 bucket
    titleZh: S3 存储桶
  - path: backup.destination.s3.secretName
  - path: backup.destination.s3.endpoint
    title: S3 endpoint
    titleZh: S3 地址
  - path: backup.destination.s3.region
    title: S3 region
    titleZh: S3 区域
