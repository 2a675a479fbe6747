connectionSecret: {enabled: true}
proxy: {enabled: true}
