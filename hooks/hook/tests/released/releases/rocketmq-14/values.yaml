brokers:
  image: {tag: 4.5.0}
  commitLogFileMegabytes: 16
  storage: {mode: HostPath, hostPath: /data/rocketmq}
