# RabbitMQ for application teams: three nodes, with bounded memory and volumes. All other fields are locked.
chart: rabbitmq
name: team-rabbitmq
version: 1.0.0
title: Team RabbitMQ
description: A RabbitMQ cluster of three nodes for one team.
others: Locked
hidden: [hook.image, imageRegistry, imagePullSecrets]
locked:
  replicas: 3
  connectionSecret: {enabled: true}
exposed:
  - path: version
    choices: ["4.2", "4.3"]
  - {path: server.resources.limits.memory, title: Memory per node, titleZh: 每个节点的内存, minimum: 1Gi, maximum: 8Gi}
  - {path: persistence.storage.size, maximum: 100Gi}
  - path: persistence.storage.className
