# Name servers only. Brokers are installed as separate releases.
chart: rocketmq
name: shared-name-servers
version: 1.2.0
title: Shared name servers
description: RocketMQ name servers shared by several broker clusters.
icon: name-servers.svg
locked:
  nameServers: {source: Own, pod: {volumes: []}}
  brokers: {enabled: false}
  networkPolicy: {enabled: true}
presets:
  nameServers: {count: 3}
exposed:
  - path: nameServers.count
    minimum: 2
    maximum: 5
  - path: networkPolicy.namespaces
  - path: nameServers.resources
    title: Memory and CPU
    titleZh: 内存与 CPU
  - path: nameServers.storage.mode
    level: advanced
    choices: [StorageClass, EmptyDir]
  - path: nameServers.storage.className
    level: advanced
  - path: nameServers.pod.antiAffinity
    level: advanced
