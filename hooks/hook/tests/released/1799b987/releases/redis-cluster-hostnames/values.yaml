shards: {announceHostnames: true}
connectionSecret: {enabled: true}
