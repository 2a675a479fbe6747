outside:
  loadBalancers: true
  externalDns: true
