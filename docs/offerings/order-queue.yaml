# RocketMQ for application teams: a size selector and a few team settings. All other fields are locked.
chart: rocketmq
name: order-queue
version: 1.0.0
title: Order queue
description: A RocketMQ cluster for one team, in three sizes.
keywords: [message queue, orders]
others: Locked
presets:
  brokers:
    allowRestart: true
locked:
  brokers:
    replication: Synchronous
hidden:
  - hook.image
  - imageRegistry
  - imagePullSecrets
exposed:
  - path: brokers.storage.className
    choices: ["", fast, standard]
    title: Storage class
    titleZh: 磁盘类型
    help: StorageClass for the broker PVCs. Leave empty to use the cluster default.
    helpZh: 磁盘的存储类，空表示集群默认。
  - path: commonLabels
    title: Team labels
    titleZh: 团队标签
  - path: networkPolicy.clients
    level: advanced
sizes:
  default: small
  choices:
    - name: small
      help: One group of two brokers with 20 GiB each, for development.
      helpZh: 一组两个 Broker，每个 20 GiB，用于开发。
      values:
        nameServers: {count: 1}
        brokers:
          groups: 1
          replicasPerGroup: 1
          storage: {size: 20Gi}
          resources: {requests: {memory: 1Gi}, limits: {memory: 2Gi}}
    - name: medium
      help: Two groups of two brokers with 20 GiB each.
      helpZh: 两组各两个 Broker，每个 20 GiB。
      values:
        nameServers: {count: 3}
        brokers:
          groups: 2
          replicasPerGroup: 1
          storage: {size: 20Gi}
          resources: {requests: {memory: 1Gi}, limits: {memory: 2Gi}}
    - name: large
      help: Four groups of three brokers with 20 GiB each, with twice the memory.
      helpZh: 四组各三个 Broker，每个 20 GiB，内存加倍。
      values:
        nameServers: {count: 3}
        brokers:
          groups: 4
          replicasPerGroup: 2
          storage: {size: 20Gi}
          resources: {requests: {memory: 2Gi}, limits: {memory: 4Gi}}
