authentication: {source: Secret, secretName: password}
replication: {role: Standby, primaryHost: east.example.org}
