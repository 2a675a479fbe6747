outside:
  type: LoadBalancer
  externalDns: true
