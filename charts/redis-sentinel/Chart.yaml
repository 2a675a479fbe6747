# What Helm, registries and platforms show of the chart.
apiVersion: v2
name: redis-sentinel
type: application
version: 0.1.0
appVersion: "7.0"
kubeVersion: ">=1.29.0-0"
description: "A master of Redis or Valkey with replicas, and Sentinels that put another one in its place when it is gone."
keywords:
  - "redis"
  - "valkey"
  - "sentinel"
  - "cache"
  - "database"
  - "key-value"
  - "middleware"
# The picture itself, so that it is shown wherever the chart is, also where nothing outside can be reached.
icon: "data:image/svg+xml;base64,PHN2ZyB4bWxucz0iaHR0cDovL3d3dy53My5vcmcvMjAwMC9zdmciIHZpZXdCb3g9IjAgMCA2NCA2NCI+PHRpdGxlPm1pZHNoaXBzOiBsYXllcnMgb2YgZGF0YTwvdGl0bGU+PHJlY3Qgd2lkdGg9IjY0IiBoZWlnaHQ9IjY0IiByeD0iMTIiIGZpbGw9IiM3YTFmMmIiLz48cGF0aCBkPSJNMTIgMjBsMjAtOCAyMCA4LTIwIDh6IiBmaWxsPSIjZmZmIi8+PHBhdGggZD0iTTEyIDMxbDIwIDggMjAtOE0xMiA0MmwyMCA4IDIwLTgiIGZpbGw9Im5vbmUiIHN0cm9rZT0iI2ZmZiIgc3Ryb2tlLXdpZHRoPSI0IiBzdHJva2UtbGluZWpvaW49InJvdW5kIi8+PC9zdmc+Cg=="
annotations:
  artifacthub.io/license: Apache-2.0
  artifacthub.io/category: database
  artifacthub.io/prerelease: "false"
  artifacthub.io/operator: "false"
  artifacthub.io/changes: |
    - kind: added
      description: Masters of Redis 5.0.6 to 8.0 or Valkey 8.1 and 9.1 with replicas and Sentinels, with the official images
    - kind: added
      description: All pods may start at once in any order, and the server with the newest data becomes the master
  artifacthub.io/images: |
    - name: server
      image: library/redis:7.0
      platforms:
        - linux/amd64
        - linux/arm64
    # For the platform that the hook program was built for.
    - name: midships-hook
      image: midships/hook:0.1.0
  artifacthub.io/links: |
    - name: Redis
      url: https://redis.io
    - name: Valkey
      url: https://valkey.io
  catalog.cattle.io/display-name: "Redis Sentinel"
  catalog.cattle.io/kube-version: ">=1.29.0-0"
  catalog.cattle.io/os: linux
  catalog.cattle.io/upstream-version: "7.0"
  # What the servers, the Sentinels and one hook Job ask for with the default values.
  catalog.cattle.io/requests-cpu: "620m"
  catalog.cattle.io/requests-memory: "1664Mi"
