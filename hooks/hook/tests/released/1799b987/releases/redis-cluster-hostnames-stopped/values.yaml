shards: {announceHostnames: true}
networkPolicy: {enabled: true}
stopped: true
