backup:
  enabled: true
  destination: {s3: {bucket: backups, secretName: keys}}
  continuous: {enabled: true, writeOnce: true, intervalSeconds: 12}
brokers: {groups: 1}
minimumVolumeSize: 20Gi
clusterAutoscaler: Enabled
