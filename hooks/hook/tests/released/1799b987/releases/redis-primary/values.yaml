authentication: {source: Secret, secretName: password}
replication: {role: Primary}
outside: {type: LoadBalancer}
