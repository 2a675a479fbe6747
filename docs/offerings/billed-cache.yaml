# Redis with fields of the platform's own: a cost center label, a tier for a manifest, and one server setting.
chart: redis
name: billed-cache
version: 1.0.0
title: Billed cache
description: A Redis cache that is charged to a cost center.
others: Locked
hidden: [hook.image, imageRegistry, imagePullSecrets]
fields:
  - name: costCenter
    title: Cost center
    titleZh: 成本中心
    help: The four digits of the cost center that pays for this cache.
    helpZh: 为此缓存付费的成本中心的四位编号。
    required: true
    pattern: "[0-9]{4}"
    # commonLabels does not reach pods and PVCs.
    sets:
      - commonLabels.example.org/cost-center
      - server.pod.labels.example.org/cost-center
      - persistence.storage.labels.example.org/cost-center
  - name: tier
    title: Support tier
    titleZh: 支持级别
    help: Gold includes support at night.
    helpZh: gold 包含夜间支持。
    choices: [bronze, gold]
    default: bronze
  - name: evictionSamples
    type: integer
    title: Eviction samples
    titleZh: 淘汰采样数
    help: The number of keys that the server compares before it evicts one.
    helpZh: 服务器淘汰一个键之前比较的键数。
    level: advanced
    default: 5
    minimum: 3
    maximum: 20
    sets: [tuning.configuration.maxmemory-samples]
locked:
  version: Redis 7.2
  extraManifests:
    - |
      apiVersion: v1
      kind: ConfigMap
      metadata:
        name: {{ include "redis.fullName" . }}-billing
        labels: {{- include "redis.labels" . | nindent 4 }}
      data:
        costCenter: {{ .Values.costCenter | quote }}
        tier: {{ .Values.tier | quote }}
exposed:
  - {path: server.resources.limits.memory, title: Memory, titleZh: 内存, minimum: 512Mi, maximum: 4Gi}
