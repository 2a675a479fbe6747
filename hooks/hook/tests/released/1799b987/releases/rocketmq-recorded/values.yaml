backup:
  enabled: true
  destination: {s3: {bucket: backups, secretName: keys}}
  continuous: {enabled: true, keepHours: 24, baseIntervalHours: 6, bufferMegabytes: 64}
  drill: {enabled: true, schedule: "0 5 * * 6"}
brokers: {groups: 1}
networkPolicy: {enabled: true}
