stopped: true
allowDataLossOnStop: true
persistence: {storage: {mode: EmptyDir}}
replicas: 1
