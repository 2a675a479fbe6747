brokers:
  groups: 3
  replicasPerGroup: 1
  replication: Synchronous
  flush: Synchronous
  resources: {limits: {memory: 8Gi}}
  storage: {className: fast, size: 200Gi}
  pod: {antiAffinity: Hard}
