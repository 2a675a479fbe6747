stopped: true
haproxy: {enabled: true}
