target: shop-redis
source: {s3: {bucket: backups, secretName: keys}}
