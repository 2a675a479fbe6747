backup:
  enabled: true
  destination:
    s3: {bucket: backups, endpoint: "https://s3.example:9000", secretName: s3-keys}
tls: {secretName: orders-tls, enforced: true, interNode: true}
zones: {enabled: true}
selfHealing: {enabled: true}
server:
  resources:
    requests: {cpu: 2, memory: 4Gi}
    limits: {memory: 4Gi}
persistence:
  storage: {size: 50Gi}
tuning: {diskFreeLimit: 4Gi}
