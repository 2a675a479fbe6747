replication: {role: Standby, primaryHost: old-redis-master}
takeover: {enabled: true, authentication: {secretName: old-redis, secretKey: redis-password}}
