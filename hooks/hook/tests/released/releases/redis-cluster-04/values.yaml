outside:
  nodePorts: true
  firstNodePort: 30000
  firstTlsNodePort: 30400
  firstBusNodePort: 30800
