version: Redis 8.8
tls: {secretName: certificates}
authentication: {users: [{name: shop, secretName: shop, rules: "~* +@read"}]}
tuning: {disabledCommands: [FLUSHALL]}
metrics: {enabled: true}
alerts: {enabled: true}
grafanaDashboard: {enabled: true}
selfHealing: {enabled: true}
backup: {enabled: true, beforeUpgrade: true, destination: {s3: {bucket: backups, secretName: keys}}}
restore: {enabled: true, release: team/old, source: {s3: {bucket: backups, secretName: keys}}}
networkPolicy: {clients: [{pods: {app: shop}}]}
