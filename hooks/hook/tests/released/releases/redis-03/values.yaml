haproxy:
  enabled: true
  service:
    type: LoadBalancer
