brokers:
  configuration:
    autoCreateTopicEnable: true
    fileReservedTime: "72"
