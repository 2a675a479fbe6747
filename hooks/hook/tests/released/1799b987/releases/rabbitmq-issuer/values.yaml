tls: {issuerRef: {name: internal-ca}}
topology:
  users: [{name: app, secretName: app}]
  permissions: [{user: app, vhost: /}]
connectionSecret: {enabled: true, user: app}
logFiles: {enabled: true}
metrics: {enabled: true}
alerts:
  enabled: true
  dingTalk: {enabled: true, secretName: robot}
  feishu: {enabled: true, secretName: robot, minimumSeverity: critical}
  weCom: {enabled: true, secretName: robot, secretKey: wecom}
