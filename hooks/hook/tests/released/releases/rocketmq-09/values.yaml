metrics:
  enabled: true
  serviceMonitor:
    enabled: true
    labels: {release: prometheus}
