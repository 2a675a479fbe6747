chart: rabbitmq
name: rabbitmq-short
version: 1.0.0
title: RabbitMQ
description: A RabbitMQ cluster.
others: Locked
hidden: [hook.image, imageRegistry, imagePullSecrets,
  server.image.exactTag, spreadOverNodes, outside.omitNodePorts]
presets:
  connectionSecret: {enabled: true}
exposed:
  - path: version
    help: RabbitMQ release series.
    helpZh: RabbitMQ 的版本系列。
  - path: replicas
    help: Use 1 for development, and 3 or more for high availability.
    helpZh: 开发环境用 1 个，高可用至少需要 3 个。
  - path: server.resources.limits.memory
    title: Memory per node
    titleZh: 每个节点的内存
    help: The memory limit.
    helpZh: 即内存上限。
    choices: [512Mi, 1Gi, 2Gi, 4Gi, 8Gi, 16Gi, 32Gi, 64Gi]
  - path: server.resources.requests.memory
    title: Reserved memory per node
    titleZh: 每个节点的预留内存
    help: At most the limit. In production, set both the same.
    helpZh: 不能超过内存上限。生产环境建议两者相同。
    choices: [512Mi, 1Gi, 2Gi, 4Gi, 8Gi, 16Gi, 32Gi, 64Gi]
  - path: persistence.storage.size
    title: Storage per node
    titleZh: 每个节点的存储容量
    help: The size of each PVC. It cannot shrink later.
    helpZh: 每个 PVC 的容量，之后不能缩小。
    choices: [4Gi, 8Gi, 16Gi, 32Gi, 64Gi, 128Gi, 256Gi, 512Gi, 1Ti]
  - path: persistence.storage.className
    help: Leave empty to use the cluster's default StorageClass.
    helpZh: 留空则使用集群默认的 StorageClass。
  - path: minimumVolumeSize
    help: The smallest disk of your cloud. Alibaba Cloud needs 20Gi, and Google Hyperdisk 4Gi.
    helpZh: 云平台允许的最小磁盘容量。阿里云为 20Gi，Google Hyperdisk 为 4Gi。
    choices: [0Gi, 4Gi, 10Gi, 20Gi]
  - path: outside.type
    title: Network access
    titleZh: 访问方式
    help: Where clients connect from. A password is generated for you.
    helpZh: 客户端从何处连接。密码会自动生成。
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
    title: Daily backup of definitions
    titleZh: 每日备份元数据
    help: Back up users, queues and policies to S3, without messages.
    helpZh: 将用户、队列和策略备份到 S3，不含消息。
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
