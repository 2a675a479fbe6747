controllers:
  enabled: true
brokers:
  replicasPerGroup: 1
  replication: Synchronous
