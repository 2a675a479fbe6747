backup:
  enabled: true
  destination:
    s3: {bucket: backups, endpoint: "https://s3.example:9000", secretName: s3-keys}
  continuous: {enabled: true}
tls: {secretName: orders-tls, enforced: true}
zones: {enabled: true}
selfHealing: {enabled: true}
controllers: {enabled: true}
