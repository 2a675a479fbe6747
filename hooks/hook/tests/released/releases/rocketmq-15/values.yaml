brokers:
  configuration: {maxMessageSize: 8M, autoCreateTopicEnabled: true}
