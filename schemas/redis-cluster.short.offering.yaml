chart: redis-cluster
name: redis-cluster-short
version: 1.0.0
title: Redis Cluster
description: Redis or Valkey, sharded over several masters.
others: Locked
hidden: [hook.image, imageRegistry, imagePullSecrets, outside.loadBalancers,
  server.image.exactTag, spreadOverNodes, metrics.image.tag, outside.omitNodePorts]
presets:
  connectionSecret: {enabled: true}
exposed:
  - path: version
    help: Redis or Valkey release.
    helpZh: Redis 或 Valkey 的版本。
  - path: shards.count
    help: Masters that share the keys. You can change this later.
    helpZh: 分担数据的主节点数，之后可以调整。
  - path: shards.replicasPerShard
    help: Automatic failover needs at least 1.
    helpZh: 自动故障转移至少需要 1 个。
  - path: persistence.storage.size
    title: Storage per server
    titleZh: 每个节点的存储容量
    help: At least twice the memory. It cannot shrink later.
    helpZh: 至少为内存的两倍。之后不能缩小。
    choices: [2Gi, 4Gi, 8Gi, 16Gi, 32Gi, 64Gi, 128Gi, 256Gi]
  - path: persistence.storage.className
    help: Leave empty to use the cluster's default StorageClass.
    helpZh: 留空则使用集群默认的 StorageClass。
  - path: minimumVolumeSize
    help: The smallest disk of your cloud. Alibaba Cloud needs 20Gi, and Google Hyperdisk 4Gi.
    helpZh: 云平台允许的最小磁盘容量。阿里云为 20Gi，Google Hyperdisk 为 4Gi。
    choices: [0Gi, 4Gi, 10Gi, 20Gi]
  - path: server.resources.limits.memory
    title: Memory per server
    titleZh: 每个节点的内存
    help: The memory limit. Part of it is kept free for persistence and buffers.
    helpZh: 即内存上限，其中一部分留给持久化和缓冲区。
    choices: [512Mi, 1Gi, 2Gi, 4Gi, 8Gi, 16Gi, 32Gi, 64Gi]
  - path: server.resources.requests.memory
    title: Reserved memory per server
    titleZh: 每个节点的预留内存
    help: At most the limit. In production, set both the same.
    helpZh: 不能超过内存上限。生产环境建议两者相同。
    choices: [512Mi, 1Gi, 2Gi, 4Gi, 8Gi, 16Gi, 32Gi, 64Gi]
  - path: shards.announceHostnames
    help: Keep clients connected across restarts. Turn it off if they cannot resolve cluster DNS names.
    helpZh: 使客户端在重启后仍能连接。客户端无法解析集群 DNS 名称时请关闭。
  - path: connectionSecret.enabled
    title: Connection Secret
    titleZh: 连接信息 Secret
    help: Store the address and password in a Secret for your applications.
    helpZh: 将地址和密码存入 Secret，供应用使用。
  - path: metrics.enabled
    title: Prometheus metrics
    titleZh: Prometheus 监控指标
    help: Serve metrics for Prometheus to scrape.
    helpZh: 提供可由 Prometheus 抓取的指标。
  - path: backup.enabled
    title: Daily backup
    titleZh: 每日备份
    help: Back up the data to an S3 bucket.
    helpZh: 将数据备份到 S3 存储桶。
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
