servers:
  replicas: 2
  minReplicas: 1
  antiAffinity: Hard
sentinels:
  count: 3
