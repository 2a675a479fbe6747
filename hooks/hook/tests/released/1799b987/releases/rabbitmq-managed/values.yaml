topology: {allowDefaultQueueTypeChange: true}
minimumVolumeSize: 20Gi
clusterAutoscaler: Enabled
