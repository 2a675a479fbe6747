outside: {nodePorts: true}
persistence: {storage: {mode: HostPath, hostPath: /data/redis}}
