version: Valkey 9.1
tls: {secretName: certificates}
metrics: {enabled: true}
authentication: {source: Secret, secretName: password}
