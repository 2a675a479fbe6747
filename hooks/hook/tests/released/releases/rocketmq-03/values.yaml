proxy:
  enabled: true
  replicas: 2
