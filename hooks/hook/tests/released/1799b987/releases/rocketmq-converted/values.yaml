controllers: {enabled: true}
brokers: {groups: 2, replicasPerGroup: 1, replication: Synchronous, naming: Roles, discardUnreadMessages: true, discardGroups: [1]}
clusterAutoscaler: Disabled
