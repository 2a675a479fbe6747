nameServers:
  storage: {className: fast, replaceVolumes: true, labels: {backup: daily}, annotations: {example.org/owner: shop}}
brokers:
  groups: 1
  replication: Synchronous
  storage: {className: fast, replaceVolumes: true, labels: {backup: daily}, annotations: {example.org/owner: shop}}
controllers:
  enabled: true
  storage: {className: fast, replaceVolumes: true, labels: {backup: daily}, annotations: {example.org/owner: shop}}
