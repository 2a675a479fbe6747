# Brokers that register with existing name servers.
chart: rocketmq
name: team-brokers
version: 0.3.0
title: Team brokers
description: RocketMQ brokers that register with the platform's shared name servers.
presets:
  brokers:
    groups: 1
    pod: {antiAffinity: Hard}
locked:
  nameServers: {source: Release, release: {name: shared, namespace: platform}}
  brokers:
    enabled: true
    # A volume here could be a hostPath, which the choices of the storage mode leave out.
    pod: {volumes: []}
exposed:
  - path: brokers.clusterName
    title: Cluster name
    titleZh: 集群名称
    required: true
    maxLength: 20
  - path: brokers.groups
    maximum: 4
  - path: brokers.replicasPerGroup
    minimum: 1
    maximum: 2
  - path: brokers.storage
  - path: brokers.storage.mode
    choices: [StorageClass, EmptyDir]
  - path: brokers.configuration
    level: advanced
  - path: nameServers.release.count
    level: advanced
    title: Platform name server count
    titleZh: 平台名称服务器数量
hidden:
  - brokers.storage.accessMode
