brokers: {replicasPerGroup: 2}
nameServers: {extraAddresses: ["old-name-server:9876"]}
selfHealing: {enabled: true, restarts: true}
