backup: {enabled: true, continuous: {enabled: true}, destination: {prefix: west, s3: {bucket: backups, secretName: keys}}}
replication: {role: Primary, forcePromotion: true, promoteAt: "2026-01-31T14:02:30Z"}
