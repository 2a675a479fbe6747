connectionSecret: {enabled: true}
