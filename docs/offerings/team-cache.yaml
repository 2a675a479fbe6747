# Redis for application teams, who choose their memory, CPU and volume within limits. All other fields are locked.
chart: redis
name: team-cache
version: 1.0.0+platform.1
title: Team cache
description: A Redis cache of at most 4 GiB for one team.
maintainers:
  - {name: Platform team, email: platform@example.org}
annotations:
  example.org/support: office-hours
others: Locked
hidden: [hook.image, imageRegistry, imagePullSecrets]
locked:
  version: Redis 7.2
  memory: {policy: allkeys-lru}
  connectionSecret: {enabled: true}
presets:
  server:
    resources: {limits: {cpu: 1}}
exposed:
  - {path: server.resources.limits.memory, title: Memory, titleZh: 内存, minimum: 512Mi, maximum: 4Gi}
  - {path: server.resources.limits.cpu, title: CPU, titleZh: CPU, minimum: 100m, maximum: 2}
  - {path: persistence.storage.size, minimum: 1Gi, maximum: 16Gi}
  - path: persistence.storage.className
