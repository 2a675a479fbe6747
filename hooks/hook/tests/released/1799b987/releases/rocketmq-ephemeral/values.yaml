fullnameOverride: orders
global: {imageRegistry: registry.example.org, imagePullSecrets: [pull], storageClass: fast}
platform: {openShift: Enabled, serviceMesh: Enabled}
brokers: {storage: {mode: EmptyDir}}
