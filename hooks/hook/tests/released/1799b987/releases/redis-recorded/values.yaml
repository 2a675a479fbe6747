backup: {enabled: true, continuous: {enabled: true, keepHours: 24}, destination: {s3: {bucket: backups, secretName: keys}}}
tls: {issuerRef: {name: internal-ca, kind: ClusterIssuer}, extraNames: [orders.example.org]}
authentication:
  usersSecretName: users
  users: [{name: shop, secretName: users, secretKey: shop, rules: "~* +@read"}]
connectionSecret: {enabled: true, user: shop}
server: {resizeInPlace: true}
logFiles: {enabled: true}
selfHealing: {enabled: true, restarts: true}
