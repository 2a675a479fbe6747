outside: {loadBalancers: true, advertise: LoadBalancer}
