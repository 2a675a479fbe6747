outside:
  nodePorts: true
  firstNodePort: 30000
