connectionSecret: {enabled: true}
version: valkey 8.0
networkPolicy: {clients: [{cidr: 10.0.0.0/8}]}
