backup: {enabled: true, continuous: {enabled: true}, destination: {prefix: west, s3: {bucket: backups, secretName: keys}}}
replication: {role: Primary}
selfHealing: {enabled: true, rebuildAfterNodeLoss: true}
