metrics: {enabled: true}
alerts: {enabled: true}
grafanaDashboard: {enabled: true}
selfHealing: {enabled: true}
backup: {enabled: true, beforeUpgrade: true, destination: {s3: {bucket: backups, secretName: keys}}}
restore: {enabled: true, release: team/old, source: {s3: {bucket: backups, secretName: keys}}}
networkPolicy: {clients: [{pods: {app: shop}}]}
zones: {enabled: true}
tls: {secretName: certificates, enforced: true}
plugins: [rabbitmq_stream, rabbitmq_mqtt, rabbitmq_federation]
ingress: {enabled: true, host: mq.example.org}
topology:
  vhosts: [{name: shop}]
  users: [{name: app, secretName: app}]
  permissions: [{user: app, vhost: shop}]
  policies: [{name: limit, pattern: "^work$", definition: {max-length: 100}}]
  exchanges: [{name: events}]
  queues: [{name: work}]
  bindings: [{source: events, destination: work}]
  federationUpstreams: [{name: east, secretName: east}]
