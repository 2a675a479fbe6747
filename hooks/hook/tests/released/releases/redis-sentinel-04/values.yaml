haproxy:
  enabled: true
  replicas: 2
  service:
    type: NodePort
    nodePort: 30079
    readNodePort: 30089
