backup: {enabled: true, continuous: {enabled: true}, destination: {prefix: west, s3: {bucket: backups, secretName: keys}}}
replication:
  role: Standby
  source: {prefix: east, s3: {bucket: backups, secretName: reader-keys}}
  primaryRelease: shop/orders-redis-cluster
  identitySecretName: age
  delayMinutes: 30
  discardLocalData: true
