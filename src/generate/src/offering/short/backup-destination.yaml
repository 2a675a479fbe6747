  # This fragment continues the `exposed` list of each short form, so it starts indented.
  # yamllint disable-line rule:indentation
  - path: backup.destination.s3.bucket
    title: S3 bucket
    titleZh: S3 存储桶
  - path: backup.destination.s3.secretName
  - path: backup.destination.s3.endpoint
    title: S3 endpoint
    titleZh: S3 地址
  - path: backup.destination.s3.region
    title: S3 region
    titleZh: S3 区域
