version: "3.13"
replicas: 1
persistence: {storage: {mode: EmptyDir}}
fullnameOverride: orders
global: {imageRegistry: registry.example.org, imagePullSecrets: [pull], storageClass: fast}
platform: {openShift: Enabled, serviceMesh: Enabled}
server: {pod: {sidecars: [{name: logs, image: "busybox:1"}]}}
