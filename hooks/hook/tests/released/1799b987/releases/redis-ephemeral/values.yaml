persistence: {mode: None, storage: {mode: EmptyDir}}
authentication: {source: None}
fullnameOverride: orders
global: {imageRegistry: registry.example.org, imagePullSecrets: [pull], storageClass: fast}
platform: {openShift: Enabled, serviceMesh: Enabled}
server: {pod: {sidecars: [{name: logs, image: "busybox:1"}]}}
