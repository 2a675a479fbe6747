proxy:
  enabled: true
  service:
    type: LoadBalancer
